using Crux.Machines;
using Crux.Store.Keepers;
using Crux.Store.Storage;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Store.Tests.Simulation;

/// <summary>Real replicas on simulated disks, a simulated network and a simulated clock. It checks Raft's invariants at every step.</summary>
internal sealed class SimulatedCluster
{
    public const int Size = 5;

    public static readonly TimeSpan StepTime = TimeSpan.FromMilliseconds(10);

    /// <summary>Small sizes, so that snapshots, their parts and the end of the history occur often.</summary>
    public static readonly GroupInfoOptions Options = new()
    {
        HeartbeatPeriod = 5 * StepTime,
        ElectionTimeout = 15 * StepTime,
        ReplaceAfter = 80 * StepTime,
        CompactAfterBytes = 1000,
        HistoryRevisions = 12,
        MessageBytes = 600,
    };

    private const int GrowthBytes = 200;

    private readonly SeededRandom _random;
    private readonly Roster _first = new();
    private readonly ulong[] _ids = new ulong[Size];
    private readonly PriorityQueue<(int From, RaftMessage Message), (Instant, long)> _network = new();
    private readonly Dictionary<long, ulong> _leaders = [];
    private readonly Dictionary<long, LogEntry> _committed = [];
    private long _sent;

    public SimulatedCluster(SeededRandom random, int keepers = 3)
    {
        _random = random;
        Files = [.. _ids.Select(_ => new SimulatedFile(random))];
        for (var node = 0; node < Size; node++)
            Wipe(node);
        _first.Keepers.AddRange(Enumerable.Range(0, keepers).Select(KeeperOf));
        for (var node = 0; node < Size; node++)
            Start(node);
    }

    public Instant Now { get; private set; }

    public SimulatedFile[] Files { get; }

    /// <summary>Null for a node that is down.</summary>
    public Replica?[] Replicas { get; } = new Replica?[Size];

    /// <summary>Whether messages from one node to another are dropped.</summary>
    public bool[,] Cut { get; } = new bool[Size, Size];

    /// <summary>Whether a message to a node is dropped on arrival.</summary>
    public Func<int, RaftMessage, bool> Drops { get; set; } = (_, _) => false;

    /// <summary>How many messages in a hundred are lost. As many are repeated, and as many are very late.</summary>
    public int FaultPercent { get; set; }

    public int SnapshotParts { get; private set; }

    public int Elections => _leaders.Count;

    public int RosterChanges => _committed.Values.Count(entry => entry.Roster is not null);

    /// <summary>The established leader of the highest term.</summary>
    public Replica? Leader =>
        Replicas.Where(replica => replica is { Raft.IsEstablished: true }).MaxBy(replica => replica!.Raft.Log.Term);

    /// <summary>The node that has this replica; -1 if it was wiped.</summary>
    public int NodeOf(ulong replica) => Array.IndexOf(_ids, replica);

    public Keeper KeeperOf(int node) => new() { Replica = _ids[node], Name = $"{node}" };

    public void Start(int node)
    {
        try
        {
            if (Replicas[node] is null && LogStore.Open(Files[node], GrowthBytes) is var (store, saved))
                Replicas[node] = new Replica(store, saved, _first, Options, _random.NextUInt64(), Now);
        }
        catch (IOException)
        {
            // The node stays down.
        }
    }

    public void Wipe(int node)
    {
        (Replicas[node], _ids[node], Files[node].IsFull, Files[node].TearsNextWrite) = (
            null,
            _random.NextUInt64(),
            false,
            false
        );
        LogStore.Create(Files[node], _ids[node]);
    }

    public void Isolate(int node)
    {
        for (var other = 0; other < Size; other++)
            Cut[node, other] = Cut[other, node] = true;
    }

    public void Heal() => Array.Clear(Cut);

    /// <summary>Lets only heartbeats reach a node, so that it answers and appends nothing.</summary>
    public void Stall(int node) => Drops = (to, message) => to == node && HasData(message);

    public static bool HasData(RaftMessage message) =>
        message.Entries.Count > 0 || message.Snapshot is { Data.IsEmpty: false };

    public void RunFor(TimeSpan span)
    {
        for (var end = Now + span; Now < end; )
            Step();
    }

    public void RunUntil(Func<bool> holds)
    {
        for (var steps = 0; !holds(); steps++, Step())
            Assert.True(steps < 2000, "The condition did not come true.");
    }

    public void Step()
    {
        Now += StepTime;
        while (_network.TryPeek(out var flight, out var due) && due.Item1 <= Now)
        {
            _network.Dequeue();
            if (NodeOf(flight.Message.To) is >= 0 and var to && !Cut[flight.From, to] && !Drops(to, flight.Message))
                Replicas[to]?.Raft.Receive(Now, flight.Message);
        }
        for (var node = 0; node < Size; node++)
            Flush(node);
    }

    private void Flush(int node)
    {
        if (Replicas[node] is not { } replica)
            return;
        var applied = replica.Applied;
        try
        {
            if (replica.NeedsCompaction && !Files[node].IsFull)
                replica.Compact();
            foreach (var message in replica.Flush(Now, early => early.ForEach(it => Send(node, it))))
                Send(node, message);
        }
        catch (IOException)
        {
            Replicas[node] = null;
            return;
        }
        var log = replica.Raft.Log;
        if (replica.Raft.Leader == replica.Raft.Self)
            Assert.Equal(
                _leaders[log.Term] = _leaders.GetValueOrDefault(log.Term, replica.Raft.Self),
                replica.Raft.Self
            );
        for (var index = Math.Max(applied, log.BaseIndex) + 1; index <= replica.Applied; index++)
            Assert.True(
                _committed.TryAdd(index, log[index]) || _committed[index].Equals(log[index]),
                $"Two entries were applied at index {index}."
            );
    }

    private void Send(int from, RaftMessage message)
    {
        SnapshotParts += message.Snapshot is { Data.IsEmpty: false } ? 1 : 0;
        var copy = RaftMessage.Parser.ParseFrom(message.ToByteArray());
        for (
            var copies =
                IsFaulty() ? 0
                : IsFaulty() ? 2
                : 1;
            copies > 0;
            copies--
        )
            _network.Enqueue((from, copy), (Now + _random.Next((IsFaulty() ? 50 : 2) * StepTime), _sent++));
    }

    private bool IsFaulty() => _random.Next(100) < FaultPercent;
}
