namespace Crux.Store;

/// <summary>Why a majority can't rely on a keeper.</summary>
public enum KeeperFault
{
    /// <summary>Its node is shut out, or no longer has its log.</summary>
    Lost,

    /// <summary>Its node reports that the log's disk is full or refuses writes.</summary>
    Disk,

    /// <summary>It does not answer the leader.</summary>
    Silent,

    /// <summary>It answers the leader, and does not append the entries that it lacks.</summary>
    Stalled,

    /// <summary>It has not caught up yet.</summary>
    Behind,
}
