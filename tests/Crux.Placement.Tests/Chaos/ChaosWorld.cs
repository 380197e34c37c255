using Crux.Contracts.Info;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Chaos;

/// <summary>The real scheduling, deans and store state machine, with every delay and every loss drawn from one seed.</summary>
internal sealed class ChaosWorld
{
    private static readonly TimeSpan Tick = TimeSpan.FromMilliseconds(250);

    private readonly Random _random;
    private readonly List<ChaosProctor> _proctors = [];
    private readonly Dictionary<NodeId, ChaosLink> _links = [];
    private readonly PriorityQueue<Action, (Instant Due, long Order)> _planned = new();
    private long _order;
    private ulong _storeIds;
    private int _term;

    public ChaosWorld(Random random, int nodes)
    {
        _random = random;
        Nodes = [.. Enumerable.Range(1, nodes).Select(number => new SimulatedNode(number))];
        Elect(TimeSpan.Zero);
    }

    public Instant Now { get; private set; } = new(TimeSpan.TicksPerHour);

    public List<SimulatedNode> Nodes { get; }

    public SimulatedStore Store { get; private set; } = new();

    /// <summary>Null during an election.</summary>
    public ChaosProctor? Leader { get; private set; }

    /// <summary>Whether messages are delayed by seconds, streams break, and answers of the store get lost.</summary>
    public bool IsNetworkBad { get; set; }

    public bool AreStepsSlow { get; set; }

    /// <summary>Whether no fault is left to end, and no write is on its way.</summary>
    public bool IsCalm => _planned.Count == 0;

    /// <summary>Called after every tick.</summary>
    public Action Check { get; set; } = () => { };

    public static long UnixMsOf(Instant now) => now.Ticks / TimeSpan.TicksPerMillisecond;

    /// <summary>When a message that is sent now arrives.</summary>
    public Instant Later() => Now + (IsNetworkBad && _random.Next(3) == 0 ? Seconds(4) : Tick * _random.Next(2));

    public Instant EndOfStep() => Now + (AreStepsSlow ? Seconds(_random.Next(10) == 0 ? 30 : 3) : TimeSpan.Zero);

    public TimeSpan Seconds(double most) => TimeSpan.FromSeconds(_random.NextDouble() * most);

    public void After(TimeSpan delay, Action action) => _planned.Enqueue(action, (Now + delay, _order++));

    /// <summary>An operator's write. False if the store is full.</summary>
    public bool TryWrite(params IReadOnlyList<InfoWrite> writes) => Commit(Store, new([], writes), out _) is not null;

    /// <summary>A write of proctor. In a bad network it may give up waiting, and the write may still land much later.</summary>
    public void Submit(ChaosProctor proctor, InfoTransaction transaction)
    {
        if (IsNetworkBad && _random.Next(5) == 0)
        {
            After(Seconds(2), () => proctor.Answer(transaction, batch: null, isFull: false));
            After(Seconds(20), () => Commit(proctor.Store, transaction, out _));
            return;
        }
        After(Later() - Now, () =>
        {
            var batch = Commit(proctor.Store, transaction, out var isFull);
            proctor.Answer(transaction, batch, isFull);
        });
    }

    /// <summary>Ends the leader's lease now, and has another proctor begin after a while. The old one does not notice at once.</summary>
    public void Elect(TimeSpan delay, TermEnd last = default)
    {
        Leader?.FencedUntil = Now;
        Leader?.ActsUntil = Now + Seconds(6);
        Leader = null;
        var term = ++_term;
        After(delay, () => Begin(term, last));
    }

    /// <summary>The leader goes on with the old store until it learns of the new one.</summary>
    public void Replace(SimulatedStore store)
    {
        Store = store;
        After(Seconds(2), () => Elect(Seconds(1)));
    }

    public void Run(TimeSpan length)
    {
        for (var end = Now + length; Now < end; Check())
        {
            Now += Tick;
            while (_planned.TryPeek(out _, out var next) && next.Due <= Now)
                _planned.Dequeue()();
            var registry = Nodes
                .Where(node => node is { IsPowered: true, IsConnected: true })
                .SelectMany(node => node.Registered)
                .ToList();
            foreach (var node in Nodes)
                RunNode(node, registry);
            _proctors.RemoveAll(proctor => Now > proctor.ActsUntil + TimeSpan.FromSeconds(30));
            _proctors.ForEach(proctor => proctor.Run());
            if (Leader?.Machine.End is { } ended)
                Elect(Seconds(1), ended);
        }
    }

    private void RunNode(SimulatedNode node, List<(string, Machines.Registry.Staging)> registry)
    {
        var isUp = node is { IsPowered: true, IsConnected: true };
        node.Offers = isUp ? registry : node.Offers;
        if (node.IsPowered)
            node.Step(Now);

        // A dean needs some time to see that its proctor no longer leads, and to reach the next.
        var link = _links.GetValueOrDefault(node.Id);
        link?.IsBroken |=
            !isUp || (link.Proctor != Leader && _random.Next(10) == 0) || (IsNetworkBad && _random.Next(80) == 0);
        if (isUp && link is null or { IsBroken: true } && Leader is not null && _random.Next(3) == 0)
            Leader.Attach(link = _links[node.Id] = new ChaosLink(node, Leader));
        if (link is { IsBroken: false })
            link.RunDean(Now, Later());
    }

    private InfoBatch? Commit(SimulatedStore store, InfoTransaction transaction, out bool isFull)
    {
        var batch = store.TryCommit(transaction, out isFull);
        foreach (var proctor in _proctors.Where(proctor => batch is not null && proctor.Store == store))
            proctor.Observe(batch!);
        return batch;
    }

    private void Begin(int term, TermEnd last)
    {
        if (term != _term)
            return;
        var intent = IntentSnapshot.Of(Store.List());
        var raise = EpochRules.Raise(intent, last, ++_storeIds, UnixMsOf(Now)).Transaction;
        if ((Commit(Store, raise, out _) ?? Commit(Store, WritePlanner.FromReserve(raise, intent), out _)) is null)
            After(TimeSpan.FromSeconds(1), () => Begin(term, last));
        else
            _proctors.Add(Leader = new ChaosProctor(this, Store));
    }
}
