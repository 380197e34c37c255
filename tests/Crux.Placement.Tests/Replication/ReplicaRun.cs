using System.Numerics;
using Crux.Contracts.Instances;
using Crux.Machines;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Tests.Replication;

/// <summary>Three nodes and one replicated folder in virtual time. An instance writes all the time, and each step checks what it can read.</summary>
internal sealed class ReplicaRun
{
    private const int StoryLines = 60;

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100),
        LostAfter = TimeSpan.FromSeconds(5);

    private readonly Queue<string> _story = [];
    private string _lastLine = "";
    private int _writes;

    public ReplicaRun(ulong seed)
    {
        Random = new(seed);
        Nodes = [.. Enumerable.Range(1, 3).Select(number => new ModelNode(new(0, (ulong)number), this))];
        Store = new(new(1, new(Nodes[0].Id, 1), new(Nodes[1].Id, 2)) { IsNew = true });
    }

    public SeededRandom Random { get; }

    public Instant Now { get; private set; }

    public List<ModelNode> Nodes { get; }

    public ModelStore Store { get; }

    public PlantedFault Planted { get; init; }

    /// <summary>Whether commands, swaps and watches are sometimes many seconds late.</summary>
    public bool IsErratic { get; set; }

    /// <summary>Until then, DRBD's link is cut. The daemons still reach each other.</summary>
    public Instant LinkCutUntil { get; set; }

    public NodeId? WantedPrimary { get; set; }

    public ReplicaId? WantedSecondary { get; set; }

    public BigInteger Acknowledged { get; set; }

    public ModelNode Primary => NodeOf(Store.Record.Primary.Node);

    public ModelNode Secondary => NodeOf(Store.Record.Secondary.Node);

    public bool IsWhole =>
        Store.Record is { IsMirrored: true, IsRestored: false }
        && Primary.Drbd?.StatusAt(Now) is { IsInSync: true, IsOpen: true };

    public string Story =>
        string.Join(
            '\n',
            _story.Append($"{Now} {Store.Record}").Concat(Nodes.Select(node => $"{node.Drbd?.StatusAt(Now)}"))
        );

    public Instant In(double seconds) => Now + TimeSpan.FromSeconds(seconds);

    public bool IsLost(NodeId node) => Now - NodeOf(node).HeardAt > LostAfter;

    public TimeSpan Delay() => Random.Next(TimeSpan.FromSeconds(IsErratic && Random.Next(8) == 0 ? 8 : 0.2));

    public void Note(string line)
    {
        if (line == _lastLine)
            return;
        _lastLine = line;
        _story.Enqueue($"{Now} {line}");
        if (_story.Count > StoryLines)
            _story.Dequeue();
    }

    public void Run(double seconds) => RunUntil(() => false, seconds);

    /// <summary>Returns how many seconds that took; infinity if the limit was not enough.</summary>
    public double RunUntil(Func<bool> isDone, double limitSeconds = 120)
    {
        var start = Now;
        for (var end = In(limitSeconds); !isDone(); Tick())
        {
            if (Now >= end)
                return double.PositiveInfinity;
        }
        return (Now - start).TotalSeconds;
    }

    /// <summary>Seconds until the next write is acknowledged.</summary>
    public double RunUntilWritten()
    {
        var before = Acknowledged;
        return RunUntil(() => Acknowledged != before);
    }

    private ModelNode NodeOf(NodeId id) => Nodes[(int)id.Low - 1];

    private void Tick()
    {
        Now += Step;
        Nodes.ForEach(TickLink);
        Store.Tick(Now);
        // Proctor withdraws a wish that is met, or no longer needed.
        if (Store.Record.IsMirrored || Store.Record.Secondary == WantedSecondary)
            WantedSecondary = null;
        foreach (var node in Nodes)
        {
            node.Tick();
            if (node.IsRunning)
                node.Drbd?.Write(() => BigInteger.One << _writes++);
            Acknowledged |= node.Drbd?.Acknowledged ?? 0;
        }
        Check();
    }

    private void TickLink(ModelNode node)
    {
        if (node.Drbd is not { } own)
            return;
        if (!node.IsRunning)
        {
            own.Connection?.Stall();
            return;
        }
        var peer = NodeOf(own.Stored.Peer.Node);
        var isReachable =
            peer.IsRunning && Now >= LinkCutUntil && Now >= node.IsolatedUntil && Now >= peer.IsolatedUntil;
        own.Connection?.Tick(own, Now, Step, isReachable);
        if (!isReachable || own.Link != CopyLink.Connecting || peer.Drbd is not { Link: CopyLink.Connecting } other)
            return;
        var nameEachOther = own.Stored.Peer == other.Stored.Id && other.Stored.Peer == own.Stored.Id;
        if (nameEachOther && Random.Next(20) == 0)
            ModelConnection.Handshake(own, other, Random, Now);
    }

    private void Check()
    {
        // A machine that wakes from a pause can't know what it has missed, until DRBD's ping times out. It completes no write meanwhile.
        var serving = Nodes.FindAll(node =>
            node is { IsRunning: true, Drbd.Visible: not null }
            && (
                node.Drbd.Connection is not { IsFlowing: false }
                || Now - node.PausedUntil > ModelConnection.LongestSilence
            )
        );
        if (serving.Count > 1)
            throw new InvalidOperationException($"Two nodes serve.\n{Story}");
        if (serving is [var only] && !(Acknowledged & ~only.Drbd!.Visible!.Value).IsZero)
            throw new InvalidOperationException($"n{only.Id.Low} serves without an acknowledged write.\n{Story}");
    }
}
