using Crux.Store.Wire;

namespace Crux.Store.Keepers;

/// <summary>This node's replica as other threads see it.</summary>
/// <param name="Replica">0 if the node has no log; null while that is unknown.</param>
/// <param name="Roster">The newest roster in its log; null unless the replica runs.</param>
/// <param name="Status">Null unless it leads.</param>
/// <param name="Problem">What is wrong with its disk, as a warning; null if nothing is.</param>
internal sealed record KeeperView(
    ulong? Replica,
    Roster? Roster = null,
    Keeper? Leader = null,
    StoreStatus? Status = null,
    string? Problem = null
)
{
    /// <summary>When a leader was last heard, or the log was opened or offered to one.</summary>
    public Instant LedAt { get; init; }

    /// <summary>Why the log can't be written now, as the leader is told; empty if it can.</summary>
    public string DiskProblem { get; init; } = "";

    /// <summary>The size of the store, as far as this replica has applied it.</summary>
    public long SizeBytes { get; init; }
}
