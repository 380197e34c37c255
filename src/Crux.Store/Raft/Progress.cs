using Crux.Store.Wire;

namespace Crux.Store.Raft;

/// <summary>What the leader knows about one follower.</summary>
internal sealed class Progress
{
    /// <summary>Call it before the entry that the follower should get first is appended.</summary>
    public Progress(RaftLog log, Instant now)
    {
        Next = log.LastIndex + 1;
        HeardAt = now;
        CatchUp = new CatchUp(this, log, Next);
    }

    public CatchUp CatchUp { get; }

    /// <summary>The last entry known to be on its disk.</summary>
    public long Match { get; set; }

    /// <summary>The next entry to send.</summary>
    public long Next { get; set; }

    /// <summary>Whether entries are unanswered. Only one batch is in flight, so later entries share one message and one fsync.</summary>
    public bool IsWaiting { get; set; }

    /// <summary>The newest read round that it has answered.</summary>
    public long Round { get; set; }

    /// <summary>When it last answered, or when this leader began to track it.</summary>
    public Instant HeardAt { get; set; }

    /// <summary>The snapshot that it is receiving. It stays the same when the leader takes a newer one.</summary>
    public Snapshot? Snapshot { get; set; }

    /// <summary>How many bytes of that snapshot it has.</summary>
    public int Offset { get; set; }
}
