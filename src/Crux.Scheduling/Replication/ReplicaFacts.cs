namespace Crux.Scheduling.Replication;

/// <summary>What a node knows about one replicated folder.</summary>
/// <param name="Status">Null if the node has no copy.</param>
/// <param name="Record">Null until it has been read since the daemon's start. It may be out of date.</param>
public sealed record ReplicaFacts(ReplicaStatus? Status, ReplicaRecord? Record)
{
    /// <summary>Whether group info answers.</summary>
    public bool HasStore { get; init; }

    /// <summary>Whether the flock has given up on the peer's node.</summary>
    public bool IsPeerLost { get; init; }

    /// <summary>The node on which proctor wants the primary, as in a drain.</summary>
    public NodeId? WantedPrimary { get; init; }

    /// <summary>The copy that proctor wants in place of a lost secondary.</summary>
    public ReplicaId? WantedSecondary { get; init; }
}
