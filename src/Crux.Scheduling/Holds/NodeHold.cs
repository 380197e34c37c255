using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Nodes;
using Google.Protobuf;

namespace Crux.Scheduling.Holds;

/// <summary>
/// Waits for missing nodes after a power cut, or while a large part of the flock is gone.
/// So large a failure can't be told from a partition, and its nodes usually return with their instances.
/// </summary>
internal sealed class NodeHold(ExpectedNodes expected)
{
    /// <summary>The hold ends when no awaited node has returned for this long.</summary>
    public static readonly TimeSpan QuietLimit = TimeSpan.FromMinutes(5);

    /// <summary>And after this long by the wall clock, however often nodes return or the leader changes.</summary>
    private static readonly TimeSpan TotalLimit = TimeSpan.FromMinutes(30);

    /// <summary>A large part of the flock is at least this many nodes, and at least one in <see cref="OneIn"/>.</summary>
    private const int MinMissing = 2,
        OneIn = 3;

    private Instant _lastReturn;
    private int _awaited;
    private bool _wasStored,
        _hasLooked;

    /// <summary>The record that this proctor has ended, until group info has deleted it.</summary>
    private HoldRecord? _ended;

    /// <summary>Null if there is no hold.</summary>
    public HoldRecord? Current { get; private set; }

    public Instant Due => Current is null ? expected.Due : _lastReturn + QuietLimit;

    /// <summary>Call it after every change of group info, so that no release goes unseen.</summary>
    public void Observe(IntentSnapshot intent, Instant now)
    {
        if (intent.NodeHold is { } stored)
        {
            if (Current is null && !stored.Equals(_ended))
                Begin(stored, now);
            _wasStored = stored.Equals(Current);
        }
        else if (Current is not null && _wasStored)
        {
            End();
        }
    }

    /// <summary>Call it at each step after the deans have had time to report.</summary>
    public void Update(
        IntentSnapshot intent,
        NodeBook book,
        Func<NodeId, Presence> presenceOf,
        Instant now,
        long nowUnixMs
    )
    {
        var isFirstLook = !_hasLooked;
        _hasLooked = true;
        if (Current is null && FindCause(intent, book, presenceOf, isFirstLook) is { } cause)
            Begin(
                new HoldRecord
                {
                    Version = EpochRules.RecordVersion,
                    Cause = cause,
                    SinceUnixMs = nowUnixMs,
                },
                now
            );
        if (Current is null)
        {
            expected.GiveUpOverdue(now);
            return;
        }

        _lastReturn = expected.Awaited.Count < _awaited ? now : _lastReturn;
        _awaited = expected.Awaited.Count;
        var isTooOld = Math.Abs(nowUnixMs - Current.SinceUnixMs) >= TotalLimit.TotalMilliseconds;
        if (_awaited == 0 || now >= Due || isTooOld)
            End();
    }

    /// <summary>Null if group info has the hold as it is.</summary>
    public InfoWrite? FindWrite(IntentSnapshot intent)
    {
        if (Current is null)
            return intent.NodeHold is null ? null : new(IntentKeys.NodeHold, null);
        return Current.Equals(intent.NodeHold) ? null : new(IntentKeys.NodeHold, Current.ToByteArray());
    }

    private HoldCause? FindCause(
        IntentSnapshot intent,
        NodeBook book,
        Func<NodeId, Presence> presenceOf,
        bool isFirstLook
    )
    {
        if (expected.Awaited.Count == 0 || intent.Lists.IsEmpty)
            return null;
        // Most nodes run only what was on their disk, so the whole site has just started, and even one late node is worth the wait.
        if (isFirstLook && 2 * book.Nodes.Values.Count(node => node.Report.Restarted) > book.Nodes.Count)
            return HoldCause.PowerCut;
        // Nodes that are still within their grace count, because the nodes of one failure are not lost in the same instant.
        // One that the flock sees alive has only lost its stream, as all may when a node returns that was cut off.
        var away = book.Away.Count(node => !intent.Drains.ContainsKey(node) && presenceOf(node) != Presence.Member);
        var missing = expected.Awaited.Count + away;
        var all = expected.Awaited.Count + book.Nodes.Count;
        return missing >= MinMissing && missing * OneIn >= all ? HoldCause.ManyMissing : null;
    }

    private void Begin(HoldRecord record, Instant now)
    {
        Current = record;
        _lastReturn = now;
        _awaited = expected.Awaited.Count;
        _wasStored = false;
    }

    private void End()
    {
        _ended = Current;
        Current = null;
        expected.GiveUp(expected.Awaited);
    }
}
