using Crux.Contracts.Info;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Chaos;

/// <summary>
/// What <c>ProctorDriver</c> does, on virtual time: its watch lags, its writes are delayed or lost, and its steps may be slow.
/// </summary>
internal sealed class ChaosProctor
{
    private readonly ChaosWorld _world;
    private readonly LeaseBook _leases;
    private readonly SortedDictionary<NodeId, ChaosLink> _links = [];
    private readonly SortedDictionary<NodeId, (DeanReport? Report, bool IsFirst, bool IsGone)> _news = [];
    private readonly DelayLine<InfoBatch> _watch = new();
    private ProctorStep? _unpublished,
        _last;
    private Instant _busyUntil;
    private long _stored;
    private bool _isWriting;

    public ChaosProctor(ChaosWorld world, SimulatedStore store)
    {
        _world = world;
        Store = store;
        Machine = new ProctorMachine(
            IntentSnapshot.Of(store.List()),
            SimulatedFlock.Signatures,
            world.Now,
            ChaosWorld.UnixMsOf
        );
        Snapshot = Machine.Snapshot;
        _leases = new LeaseBook(Machine.Epoch, world.Now);
    }

    public SimulatedStore Store { get; }

    public ProctorMachine Machine { get; }

    public ProctorSnapshot Snapshot { get; private set; }

    /// <summary>The end of the flock's lease for its node.</summary>
    public Instant FencedUntil { get; set; } = Instant.Never;

    /// <summary>It may go on planning past that, as a process does that was paused after it had checked.</summary>
    public Instant ActsUntil { get; set; } = Instant.Never;

    public void Attach(ChaosLink link)
    {
        Detach(link.Node.Id);
        _links[link.Node.Id] = link;
    }

    public void Observe(InfoBatch batch) => _watch.Send(batch, _world.Later());

    public void Run()
    {
        var now = _world.Now;
        foreach (var link in _links.Values.ToList())
        {
            if (link.IsBroken)
                Detach(link.Node.Id);
            foreach (var (report, isFirst) in link.IsBroken ? [] : link.Arrivals(now))
                Receive(link, report, isFirst);
        }
        if (now < _busyUntil)
            return;
        Publish();
        if (now >= ActsUntil)
            return;

        foreach (var batch in _watch.Receive(now))
            Machine.Take(batch, now);
        foreach (var (node, news) in _news)
        {
            if (news.Report is not null)
                Machine.Receive(node, news.Report, news.IsFirst, now);
            if (news.IsGone)
                Machine.Disconnected(node, now);
        }
        _news.Clear();
        var alive = _world
            .Nodes.Where(node => node is { IsPowered: true, IsConnected: true })
            .Select(node => node.Id)
            .ToList();
        // A machine that is only cut off is as silent as a dead one, so every second node counts as down whenever it is away.
        _unpublished = Machine.Step(now, alive.Count, id => alive.Contains(id) ? Presence.Member
            : id.Low % 2 == 0 ? Presence.Down
            : Presence.Gone);
        _busyUntil = _unpublished is null ? now : _world.EndOfStep();
        if (_busyUntil <= now)
            Publish();
        Write();
    }

    /// <summary>The answer to its write.</summary>
    public void Answer(InfoTransaction transaction, InfoBatch? batch, bool isFull)
    {
        _isWriting = false;
        _stored = batch?.Revision ?? _stored;
        if (isFull)
            Machine.NoteRefusal(transaction, "The store is full.", _world.Now);
    }

    private void Detach(NodeId node)
    {
        if (_links.Remove(node))
            _news[node] = _news.GetValueOrDefault(node) with { IsGone = true };
    }

    private void Receive(ChaosLink link, DeanReport report, bool isFirst)
    {
        var node = link.Node.Id;
        _news[node] = (report, isFirst || _news.GetValueOrDefault(node).IsFirst, false);
        var planned = Snapshot.Situation.Book.Nodes.GetValueOrDefault(node);
        if (_leases.Grant(node, report, planned, _world.Now < FencedUntil, _world.Now) is [_, ..] ids)
            link.Send(new LeaseGrant { SentTicks = report.SentTicks, Ids = { ids } }, _world.Later());
    }

    private void Publish()
    {
        if (Interlocked.Exchange(ref _unpublished, null) is not { } step)
            return;
        _last = step;
        Snapshot = step.Snapshot;
        if (Snapshot.IsFirstProctor)
            _leases.InheritNothing();
        foreach (var (node, share) in step.Shares)
            _links.GetValueOrDefault(node)?.Send(share, _world.Later());
    }

    private void Write()
    {
        if (
            _isWriting
            || _last is not { Transaction: { } transaction }
            || _last.Snapshot.Situation.Intent.Revision < _stored
        )
            return;
        _isWriting = true;
        _world.Submit(this, transaction);
    }
}
