namespace Crux.Store.Raft;

/// <summary>Measures on the leader whether one follower keeps up with the log. Raft's own decisions don't depend on it.</summary>
/// <param name="firstIndex">The first entry that the leader appends after it begins to track the follower.</param>
internal sealed class CatchUp(Progress follower, RaftLog log, long firstIndex)
{
    /// <summary>A follower that lacks at most this many entries has caught up.</summary>
    public const int CaughtUpEntries = 64;

    /// <summary>After this many snapshot transfers without catching up, the parts of another one no longer count as progress.</summary>
    private const int MaxTransfers = 3;

    private Instant? _stalledSince;
    private Instant? _laggingSince;
    private long _highestMatch;
    private long _smallestGap = long.MaxValue;
    private int _offset;
    private int _transfers;

    /// <summary>Whether it needs a snapshot, or has not yet acknowledged the log that it found.</summary>
    /// <remarks>A count of missing entries can't show this: after a restore, the whole store is one snapshot at index 1.</remarks>
    public bool IsCopying => follower.Match < Math.Max(firstIndex, log.BaseIndex);

    /// <summary>How long it has lacked entries, and has taken neither an entry nor a part of a snapshot.</summary>
    public TimeSpan StalledFor(Instant now) => now - (_stalledSince ?? now);

    /// <summary>How long it has neither caught up nor come closer to that.</summary>
    public TimeSpan LaggingFor(Instant now) => now - (_laggingSince ?? now);

    /// <summary>Looks at the follower. Call it after each batch of inputs.</summary>
    public void Observe(Instant now)
    {
        // Uncommitted entries count too: if the majority needs this follower, nothing commits while it is stalled.
        var gap = log.LastIndex - follower.Match;
        var tookPart = ObserveTransfer();
        var tookEntries = follower.Match > _highestMatch;
        _highestMatch = Math.Max(_highestMatch, follower.Match);
        if (gap == 0)
            _stalledSince = null;
        else if (tookEntries || tookPart || _stalledSince is null)
            _stalledSince = now;

        if (!IsCopying && gap <= CaughtUpEntries)
        {
            _laggingSince = null;
            _transfers = 0;
        }
        else if (tookPart || gap < _smallestGap || _laggingSince is null)
        {
            _laggingSince = now;
            _smallestGap = gap;
        }
    }

    /// <summary>Returns whether a snapshot transfer has advanced.</summary>
    private bool ObserveTransfer()
    {
        var before = _offset;
        _offset = follower.Snapshot is null ? 0 : follower.Offset;
        if (before == 0 && _offset > 0)
            _transfers++;
        // A follower that can't save the snapshot receives it again and again, and would always seem to advance.
        return _offset > before && _transfers <= MaxTransfers;
    }
}
