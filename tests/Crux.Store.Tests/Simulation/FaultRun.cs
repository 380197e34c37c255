using Crux.Machines;
using Crux.Store.Keepers;
using Crux.Store.Wire;

namespace Crux.Store.Tests.Simulation;

/// <summary>One seeded run: clients and a watcher work under random faults, then all is repaired and every call must finish.</summary>
internal sealed class FaultRun
{
    private const int FaultySteps = 3000,
        Nodes = SimulatedCluster.Size;

    private readonly SeededRandom _random;
    private Instant _pollAt;
    private long _stamp,
        _poll;
    private int _usableNodes = Nodes;

    public FaultRun(ulong seed, bool readsLocally = false)
    {
        _random = new SeededRandom(seed);
        Cluster = new SimulatedCluster(_random) { FaultPercent = 3 };
        var clients = Enumerable
            .Range(0, 5)
            .Select(_ => new SimulatedClient(Cluster, _random, () => ++_stamp, History, readsLocally))
            .ToList();
        for (var step = 0; step < FaultySteps; step++)
        {
            if (_random.Next(20) == 0)
                Disturb();
            Work(clients, mayStart: true);
            Cluster.Step();
        }
        Repair();
        Cluster.FaultPercent = 0;
        Cluster.RunUntil(() =>
        {
            Work(clients, mayStart: false);
            return clients.TrueForAll(client => client.IsIdle) && WatchedUpTo == Cluster.Leader?.State.Revision;
        });
    }

    public SimulatedCluster Cluster { get; }

    public List<Operation> History { get; } = [];

    public List<Batch> Watched { get; } = [];

    /// <summary>The revisions that the watcher skipped after it was told Compacted.</summary>
    public List<(long After, long UpTo)> Gaps { get; } = [];

    public long WatchedUpTo { get; private set; }

    private void Work(List<SimulatedClient> clients, bool mayStart)
    {
        clients.ForEach(client => client.Step(mayStart));
        Watch();
        if (_random.Next(5) == 0 && Cluster.Replicas[_random.Next(Nodes)] is { Raft.IsEstablished: true } leader)
            ChangeRoster(leader);
    }

    private void Watch()
    {
        if (Cluster.Now < _pollAt || Cluster.Replicas[_random.Next(Nodes)] is not { } replica)
            return;
        var poll = ++_poll;
        _pollAt = Cluster.Now + (30 * SimulatedCluster.StepTime);
        replica.Ask(Cluster.Now, new Request { Changes = new WatchRequest { AfterRevision = WatchedUpTo } }, reply =>
        {
            if (poll != _poll)
                return;
            _pollAt = Cluster.Now + (_random.Next(30) == 0 ? 60 * SimulatedCluster.StepTime : TimeSpan.Zero);
            if (reply.Code == ReplyCode.Compacted)
                Gaps.Add((WatchedUpTo, reply.Revision));
            Watched.AddRange(reply.Batches);
            if (reply.Code is ReplyCode.Ok or ReplyCode.Compacted)
                WatchedUpTo = reply.Revision;
        });
    }

    private void ChangeRoster(Replica leader)
    {
        var keepers = leader.Describe(Cluster.Now).Keepers;
        foreach (var it in keepers)
            it.Lost =
                Cluster.NodeOf(it.Keeper.Replica) is var node && (node < 0 || (node >= _usableNodes && !it.Leads));
        var candidates = Enumerable
            .Range(0, _usableNodes)
            .Where(node =>
                Cluster.Replicas[node] is { } replica && keepers.All(it => it.Keeper.Replica != replica.Raft.Self)
            )
            .Select(node => new Member
            {
                Id = new NodeId(0, (ulong)node),
                Name = $"{node}",
                Address = default,
                Incarnation = 1,
            });
        if (KeeperChoice.Next(keepers, [.. candidates], SimulatedCluster.Options) is not { } step)
            return;
        var roster = leader
            .Raft.Log.Roster.Keepers.Where(it => it.Replica != (step.Promote ?? step.Remove)?.Replica)
            .ToList();
        if (step.Add is not null)
            roster.Add(new Keeper(Cluster.KeeperOf((int)step.Add.Id.Low)) { Learner = true });
        if (step.Promote is not null)
            roster.Add(new Keeper(step.Promote) { Learner = false });
        if (step.Remove?.Replica == leader.Raft.Self)
            leader.StepAside(Cluster.Now);
        else
            leader.Raft.TryChangeRoster(Cluster.Now, roster);
    }

    private void Disturb()
    {
        var node =
            _random.Next(2) == 0 && Cluster.Leader is { } leader
                ? Cluster.NodeOf(leader.Raft.Self)
                : _random.Next(Nodes);
        switch (_random.Next(20))
        {
            case 0 or 1:
                Cluster.Isolate(node);
                break;
            case 2:
                for (var links = 0; links < 8; links++)
                    Cluster.Cut[_random.Next(Nodes), _random.Next(Nodes)] = true;
                break;
            case 3:
                Cluster.Replicas[node] = null;
                break;
            case 4 or 5 or 6:
                Cluster.Files[node].TearsNextWrite = true;
                break;
            case 7:
                Array.Clear(Cluster.Replicas);
                Repair();
                break;
            case 8:
                Cluster.Files[node].IsFull = true;
                break;
            case 9:
                Cluster.Leader?.StepAside(Cluster.Now);
                break;
            case 10:
                _usableNodes = 3 + _random.Next(3);
                break;
            case 11 when CanLoseADisk():
                Cluster.Wipe(node);
                break;
            case 12 or 13:
                Cluster.Start(node);
                break;
            case > 13:
                Repair();
                break;
        }
    }

    // The store tolerates the loss of a minority, so a disk is wiped only after the last loss was made good.
    private bool CanLoseADisk() =>
        Cluster.Leader?.Raft.Log.Roster is { } roster
        && Cluster.Replicas.All(replica => replica is not null)
        && roster.Keepers.All(keeper =>
            !keeper.Learner
            && Cluster.NodeOf(keeper.Replica) is >= 0 and var node
            && Cluster.Replicas[node]!.Raft.Log.Roster.Equals(roster)
        );

    private void Repair()
    {
        Cluster.Heal();
        for (var node = 0; node < Nodes; node++)
        {
            Cluster.Files[node].IsFull = Cluster.Files[node].TearsNextWrite = false;
            Cluster.Start(node);
        }
    }
}
