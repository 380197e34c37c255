namespace Crux.Scheduling.Replication;

/// <summary>What group info says about the two copies of a folder. It changes only by compare-and-swap.</summary>
/// <param name="Epoch">The store's revision of the record.</param>
/// <param name="Primary">The copy that may serve.</param>
public sealed record ReplicaRecord(long Epoch, ReplicaId Primary, ReplicaId Secondary)
{
    /// <summary>Whether the secondary is listed as current. Then neither copy may go on alone without a swap.</summary>
    public bool IsMirrored { get; init; }

    /// <summary>Nothing has been written yet, so both copies can be declared equal without a resync.</summary>
    public bool IsNew { get; init; }

    /// <summary>It comes from a backup of group info, and may name the wrong copy.</summary>
    public bool IsRestored { get; init; }

    /// <summary>Of a restored record: the copy that has since said that it is in sync with its peer.</summary>
    public ReplicaId? ConfirmedBy { get; init; }

    /// <summary>An operator has chosen the primary, and accepts the loss of what it lacks.</summary>
    public bool IsForced { get; init; }
}
