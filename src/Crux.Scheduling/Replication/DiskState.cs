namespace Crux.Scheduling.Replication;

/// <summary>DRBD's states of a copy's disk.</summary>
public enum DiskState
{
    /// <summary>Of a peer that is not connected, and may be up to date.</summary>
    Unknown,

    /// <summary>Detached, as after an IO error.</summary>
    Diskless,

    /// <summary>New, or in the middle of a resync.</summary>
    Inconsistent,

    /// <summary>Whole, but the other copy has gone on without it.</summary>
    Outdated,

    /// <summary>Whole, but attached again since it last saw its peer. The peer may have acknowledged writes meanwhile.</summary>
    Consistent,

    /// <summary>It has missed no write, unless the peer was allowed to go on alone.</summary>
    /// <remarks>A reboot keeps this only on a copy whose peer is known to be behind.</remarks>
    UpToDate,
}
