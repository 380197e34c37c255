using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Replication;

namespace Crux.Scheduling.Holds;

/// <summary>Decides how far proctor holds back: at its start, while nodes are missing, and while the store is in doubt.</summary>
internal sealed class HoldBoard
{
    /// <summary>However steadily nodes keep arriving, proctor begins to act after this time. A hold may follow.</summary>
    private static readonly TimeSpan LongestStart = TimeSpan.FromMinutes(5);

    private readonly ulong _epoch;
    private readonly Instant _began;
    private readonly NodeHold _nodes;
    private readonly StoreHold _store = new();
    private Instant _lastArrival,
        _startEnds;
    private int _met,
        _restarted;
    private bool _isStarting = true;

    public HoldBoard(ulong epoch, Instant began)
    {
        _epoch = epoch;
        _began = _lastArrival = _startEnds = began;
        _nodes = new NodeHold(Expected);
    }

    public ExpectedNodes Expected { get; } = new();

    public Restraint Restraint { get; private set; } = Restraint.Starting;

    /// <summary>When the hold for missing nodes began; 0 if there is none.</summary>
    public long HeldSinceUnixMs => _nodes.Current?.SinceUnixMs ?? 0;

    public Instant Due => _isStarting ? _startEnds : _nodes.Due;

    /// <summary>Call it with the first report of a node that is not in the book.</summary>
    public void Meet(DeanReport report, IntentSnapshot intent, Instant now, long nowUnixMs)
    {
        _lastArrival = now;
        _met++;
        _restarted += report.Restarted ? 1 : 0;
        _store.Meet(report, intent, nowUnixMs);
        Expected.Review();
    }

    /// <summary>Call it after every change of group info.</summary>
    public void Observe(IntentSnapshot intent, Instant now)
    {
        _store.Observe(intent);
        _nodes.Observe(intent, now);
    }

    /// <param name="members">How many nodes the flock sees alive.</param>
    public void Update(
        IntentSnapshot intent,
        NodeBook book,
        int members,
        Func<NodeId, Presence> presenceOf,
        Instant now,
        long nowUnixMs
    )
    {
        var haveAllReported = book.Nodes.Count >= members;
        Expected.Update(intent, book, now);
        if (_isStarting)
        {
            var start = EndOfStart(haveAllReported, () => MayBeRestarting(intent, book, presenceOf));
            _startEnds = Instant.Min(Instant.Max(start, EndOfPowerUp(haveAllReported)), _began + LongestStart);
            _isStarting = now < _startEnds;
        }
        if (!_isStarting)
        {
            _nodes.Update(intent, book, presenceOf, now, nowUnixMs);
            Expected.Update(intent, book, now);
        }
        Restraint =
            _isStarting ? Restraint.Starting
            : _store.Find(intent) is not null ? Restraint.StoreInDoubt
            : _nodes.Current is not null ? Restraint.NodesMissing
            : Restraint.None;
    }

    /// <summary>The groups of writes that group info has yet to take.</summary>
    public IEnumerable<InfoTransaction> FindWrites(IntentSnapshot intent)
    {
        if (_store.FindWrites(intent) is [_, ..] ofStore)
            yield return new([], ofStore);
        foreach (var move in Expected.DrainMoves)
            yield return move;
        // An operator may release a hold or forget a node at any moment, and proctor must not write over that.
        foreach (var write in Expected.Writes.Append(_nodes.FindWrite(intent)).OfType<InfoWrite>())
            yield return new([new(write.Key, intent.RevisionOf(write.Key))], [write]);
    }

    /// <summary>Null if there is no hold.</summary>
    public HoldState? Describe(IntentSnapshot intent, Instant now, long nowUnixMs)
    {
        var ofStore = _store.Find(intent);
        if ((ofStore ?? (Expected.Awaited.Count > 0 ? _nodes.Current : null)) is not { } hold)
            return null;
        return new HoldState
        {
            Cause = hold.Cause,
            Reason = HoldText.ReasonOf(hold.Cause, Expected.Awaited),
            SinceUnixMs = hold.SinceUnixMs,
            UntilUnixMs = ofStore is null ? nowUnixMs + (long)(_nodes.Due - now).TotalMilliseconds : 0,
        };
    }

    // After a power cut the nodes come with their instances. While they keep coming, a stand-in would only be started to be stopped.
    private Instant EndOfPowerUp(bool haveAllReported) =>
        Expected.Awaited.Count > 0 && 2 * _restarted > _met
            ? _lastArrival + (haveAllReported ? Graces.Lost : Graces.Member)
            : _began;

    // Whether a node that has work may be missing only because its daemon restarts.
    private bool MayBeRestarting(IntentSnapshot intent, NodeBook book, Func<NodeId, Presence> presenceOf)
    {
        // Records that lack a node which is here, or that come from a backup, may lack one that is not here too.
        var areRecordsComplete = book.Nodes.Keys.All(node =>
            intent.Nodes.ContainsKey(node) && !intent.IsRestored(IntentKeys.Nodes + node)
        );
        if (Expected.Awaited.Count == 0)
            return !areRecordsComplete;

        // The copies of a folder stay connected while a daemon restarts. So the machine is down if the other copy goes on alone.
        var down =
            from it in intent.Replicas
            where it.Value is { IsLive: true, Mirrored: false, Restored: false, IsNew: false }
            from copy in book.Nodes.GetValueOrDefault(it.Value.PrimaryNode)?.Report.Replicas ?? []
            where copy.Owner == it.Key && copy.Link != CopyLink.Connected
            select it.Value.SecondaryNode;
        return Expected.Awaited.Select(it => it.Node).Except(down).Any(node => presenceOf(node) != Presence.Down);
    }

    // A later proctor may have to wait the grace: the last leader may only be restarting its daemon, and is in no view meanwhile.
    // In a large flock it also waits for as long as deans keep arriving.
    private Instant EndOfStart(bool haveAllReported, Func<bool> mayBeRestarting)
    {
        if (haveAllReported)
            return _epoch > 1 && mayBeRestarting() ? _began + Graces.Lost : _began;
        return Instant.Max(_began + (_epoch > 1 ? Graces.Member : Graces.Lost), _lastArrival + (Graces.Lost / 2));
    }
}
