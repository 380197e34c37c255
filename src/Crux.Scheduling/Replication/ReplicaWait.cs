namespace Crux.Scheduling.Replication;

/// <summary>Why a node does nothing to its copy.</summary>
public enum ReplicaWait
{
    /// <summary>The copy is as it should be.</summary>
    Nothing,

    /// <summary>The next step needs group info.</summary>
    Store,

    /// <summary>Only the other copy can tell whether this one has every write.</summary>
    Peer,

    /// <summary>The disk has failed, and is tried again later.</summary>
    Disk,

    /// <summary>The other copy may still be serving.</summary>
    OldPrimary,
}
