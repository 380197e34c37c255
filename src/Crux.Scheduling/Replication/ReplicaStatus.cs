using Crux.Contracts.Instances;

namespace Crux.Scheduling.Replication;

/// <summary>The copy on this node, as read after the last command has ended.</summary>
/// <param name="Peer">The copy that it connects to. A reboot keeps that.</param>
public sealed record ReplicaStatus(ReplicaId Id, ReplicaId Peer)
{
    public DiskState Disk { get; init; } = DiskState.Diskless;

    public DiskState PeerDisk { get; init; }

    public CopyLink Link { get; init; }

    /// <summary>How long it has not been connected.</summary>
    public TimeSpan ApartFor { get; init; }

    /// <summary>DRBD's role.</summary>
    public bool IsPrimary { get; init; }

    /// <summary>False while not connected.</summary>
    public bool IsPeerPrimary { get; init; }

    /// <summary>DRBD has lost a peer that may be up to date. It completes no write, and the instances are paused.</summary>
    public bool IsFrozen { get; init; }

    /// <summary>DRBD's fence handler lets this copy go on without its peer. A reboot ends that.</summary>
    public bool HasPermit { get; init; }

    /// <summary>The file system is mounted, and instances may use it.</summary>
    public bool IsOpen { get; init; }

    public bool IsConnected => Link == CopyLink.Connected;

    /// <summary>DRBD knows that the peer is behind, and remembers that across a reboot.</summary>
    public bool IsPeerBehind => PeerDisk is DiskState.Outdated or DiskState.Inconsistent;

    public bool IsInSync => IsConnected && Disk == DiskState.UpToDate && PeerDisk == DiskState.UpToDate;
}
