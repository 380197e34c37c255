using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Replicas;

/// <summary>Makes a copy's view so that it changes only when the node must know. It does no IO.</summary>
internal static class ReplicaViews
{
    public static ReplicaView Of(string owner, StoredReplica stored, DrbdStatus status)
    {
        var step = Math.Max(1, stored.SizeBytes / 100);
        return new()
        {
            Owner = owner,
            Id = stored.Id,
            Peer = stored.Peer,
            SizeBytes = stored.SizeBytes,
            Disk = status.Disk,
            PeerDisk = status.PeerDisk,
            Link = status.Link,
            Primary = status.IsPrimary,
            PeerPrimary = status.IsPeerPrimary,
            Frozen = status.IsFrozen,
            OutOfSyncBytes = (status.OutOfSyncBytes + step - 1) / step * step,
        };
    }

    /// <summary>Gives a new view what it keeps of the one before.</summary>
    public static void Continue(ReplicaView view, ReplicaView before, long nowBootMs)
    {
        if (view.Link != CopyLink.Connected)
            view.ApartSinceBootMs = before.ApartSinceBootMs > 0 ? before.ApartSinceBootMs : nowBootMs;
        var isClose = Math.Abs(view.FreeBytes - before.FreeBytes) < view.TotalBytes / 100;
        if (view.TotalBytes == before.TotalBytes && isClose)
            view.FreeBytes = before.FreeBytes;
    }
}
