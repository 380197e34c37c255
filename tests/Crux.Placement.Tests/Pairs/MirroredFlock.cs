using System.Numerics;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Machines;
using Crux.Placement.Tests.Replication;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Pairs;

/// <summary>
/// A simulated flock whose nodes run the real keepers of copies on the model of DRBD.
/// Each process writes to its folders at every step, and must find all writes that were ever acknowledged.
/// </summary>
internal sealed class MirroredFlock
{
    private const int MaxStepsPerTick = 6;

    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<string, (SortedSet<string> Names, List<SimulatedCopy> Copies)> _folders = [];
    private readonly Dictionary<string, BigInteger> _acknowledged = [];
    private readonly SeededRandom _random;
    private int _writes;

    public MirroredFlock(string list, int nodes = 3, ulong seed = 1)
    {
        _random = new(seed);
        Flock = new SimulatedFlock(nodes) { Invariant = Step };
        foreach (var node in Nodes)
            node.Attributes[NodeNeeds.Replicas] = node.Attributes[NodeNeeds.CurrentLauncher] = "yes";
        Flock.Run(1);
        Flock.Apply(list);
    }

    public SimulatedFlock Flock { get; }

    public List<SimulatedNode> Nodes => Flock.Nodes;

    /// <summary>Whether DRBD's packets between all nodes are lost.</summary>
    public bool IsLinkCut { get; set; }

    public IEnumerable<VolumeState> Volumes => View.Volumes;

    public string Troubles => string.Join('\n', View.Troubles.Select(it => $"{it.Kind}: {it.Text}"));

    public CopyWait? CopyWait => View.Services.Single().CopyWait;

    public bool IsRedundant => Volumes.Any() && Volumes.All(it => it.Replicas is { Redundant: true });

    private PlacementState View =>
        StateView.Of(Flock.Proctor.Snapshot, new() { IncludeVolumes = true, IncludeTroubles = true });

    public ReplicaSet SetOf(string owner = "db1.0") => Flock.Proctor.Intent.Replicas[owner];

    public SimulatedNode PrimaryOf(string owner = "db1.0") => Nodes.Single(it => it.Id == SetOf(owner).PrimaryNode);

    public SimulatedNode SecondaryOf(string owner = "db1.0") => Nodes.Single(it => it.Id == SetOf(owner).SecondaryNode);

    public SimulatedCopy CopyOn(SimulatedNode node, string owner = "db1.0") =>
        CopiesOf(owner).Single(copy => copy.Node == node);

    public string WaitOf(string service) => Flock.Proctor.Snapshot.Outcomes[service].WaitsFor;

    /// <summary>Runs until a further write is acknowledged, and returns how many seconds that took.</summary>
    public double AwaitWrite(string owner = "db1.0")
    {
        var (began, before) = (Flock.Now, _acknowledged.GetValueOrDefault(owner));
        RunUntil(() => _acknowledged.GetValueOrDefault(owner) != before);
        return (Flock.Now - began).TotalSeconds;
    }

    public MirroredFlock Settle()
    {
        RunUntil(() =>
            IsRedundant && Flock.Proctor.Snapshot.Outcomes.Values.All(it => it.Ready == (it.Plan?.Wanted ?? 0))
        );
        Flock.Run(15);
        return this;
    }

    /// <summary>What <c>crux volume rm</c> does on the node.</summary>
    public void RemoveVolumes(string owner)
    {
        foreach (var node in Nodes)
            node.Volumes.ExceptWith(_folders[owner].Names);
        foreach (var id in _folders[owner].Names)
            Flock.Write(IntentKeys.Volumes + id, null);
        _folders[owner].Names.Clear();
        _acknowledged.Remove(owner);
    }

    /// <summary>The operator accepts the loss of what a copy lacks.</summary>
    public void Forgive(SimulatedCopy copy) => _acknowledged[copy.Owner] &= copy.Drbd!.Stored.Writes;

    private void RunUntil(Func<bool> holds)
    {
        for (var limit = Flock.Now + TimeSpan.FromMinutes(2); !holds(); Flock.Run(Tick.TotalSeconds))
        {
            if (Flock.Now >= limit)
                Assert.Fail(Describe());
        }
    }

    private string Describe() =>
        string.Join(
            '\n',
            [
                Troubles,
                .. Flock.Proctor.Intent.Lists.Values.Select(list => list.Problem),
                .. Flock.Proctor.Intent.Replicas.Select(it => $"{it.Key} {it.Value}"),
                .. Nodes.SelectMany(node => node.Dean.Replicas.Select(view => $"{node.Name} {view}")),
            ]
        );

    private List<SimulatedCopy> CopiesOf(string owner)
    {
        if (_folders.TryGetValue(owner, out var known))
            return known.Copies;
        var names = new SortedSet<string>(StringComparer.Ordinal);
        var copies = Nodes.ConvertAll(node => new SimulatedCopy(node, owner, names));
        _folders[owner] = (names, copies);
        return copies;
    }

    private void Step()
    {
        var used = Nodes.SelectMany(node => node.Specs.SelectMany(spec => spec.VolumeOwners));
        foreach (var owner in used.Union(Flock.Proctor.Intent.Replicas.Keys).Union(_folders.Keys).ToList())
        {
            var copies = CopiesOf(owner);
            copies.ForEach(copy => copy.Tick(Flock.Now));
            Connect(copies);
            foreach (var copy in copies.Where(it => it.Node.IsPowered))
                Keep(copy);
            Write(owner, copies);
        }
        foreach (var node in Nodes)
        {
            var views = _folders.Keys.Select(owner => CopyOn(node, owner).Read(Flock.Now)).OfType<ReplicaView>();
            node.Dean.Replicas = [.. views];
        }
    }

    private void Connect(List<SimulatedCopy> copies)
    {
        var sides = copies.Where(copy => copy.Drbd is not null).Select(copy => (copy.Node, Drbd: copy.Drbd!)).ToList();
        foreach (var (node, drbd) in sides)
        {
            var other = sides.Find(it =>
                it.Drbd.Stored.Id == drbd.Stored.Peer && it.Drbd.Stored.Peer == drbd.Stored.Id
            );
            var isReachable = !IsLinkCut && node.IsConnected && other.Node is { IsConnected: true };
            drbd.Connection?.Tick(drbd, Flock.Now, Tick, isReachable);
            if (isReachable && drbd.Link == CopyLink.Connecting && other.Drbd.Link == CopyLink.Connecting)
                ModelConnection.Handshake(drbd, other.Drbd, _random, Flock.Now);
        }
    }

    private void Keep(SimulatedCopy copy)
    {
        if (copy.Drbd is null && !copy.Node.Dean.Duties.Replicas.Contains(copy.Owner))
            return;
        var hasStore = Flock.IsStoreUp && copy.Node.IsConnected;
        for (var steps = 0; steps < MaxStepsPerTick; steps++)
        {
            var view = copy.Read(Flock.Now);
            var peer = Nodes.Find(node => node.Id == ReplicaSets.IdOf(view?.Peer).Node);
            var set = hasStore ? Flock.Proctor.Intent.Replicas.GetValueOrDefault(copy.Owner) : null;
            var facts = new CopyFacts(set, Flock.Proctor.Intent.RevisionOf(IntentKeys.Replicas + copy.Owner), view)
            {
                HasStore = hasStore,
                IsPeerLost = peer is not { IsPowered: true, IsConnected: true },
                BootMs = Flock.Now.Ticks / TimeSpan.TicksPerMillisecond,
                UnixMs = Flock.Now.Ticks / TimeSpan.TicksPerMillisecond,
            };
            var step = copy.Keeper.Next(Flock.Now, facts);
            if (step.Call is { } call)
                copy.Run(call, Flock.Now);
            if (step.Swap is { } next)
            {
                Flock.Commit(ReplicaSets.Store(copy.Owner, facts.Revision, next).Writes);
                copy.Keeper.Won(Flock.Store.Revision);
            }
        }
    }

    private void Write(string owner, List<SimulatedCopy> copies)
    {
        foreach (var copy in copies.Where(it => it.Node.IsPowered))
        {
            var ids = copy.Node.Specs.Where(spec => spec.VolumeOwners.Contains(owner)).Select(spec => spec.Id).ToList();
            if (!copy.Node.Running.Any(status => ids.Contains(status.Id)))
                continue;
            var acknowledged = _acknowledged.GetValueOrDefault(owner);
            var visible = copy.IsReady ? copy.Drbd!.Visible : copy.Plain ?? 0;
            Assert.True(
                visible is not { } seen || (seen & acknowledged) == acknowledged,
                $"{owner} lacks acknowledged writes on {copy.Node.Name}."
            );
            var write = BigInteger.One << ++_writes;
            if (copy.IsReady)
                copy.Drbd!.Write(() => write);
            else
                copy.Plain |= write;
            var stored = copy.IsReady ? copy.Drbd!.Acknowledged : copy.Plain ?? 0;
            _acknowledged[owner] = acknowledged | (stored & write);
        }
    }
}
