using Crux.Launcher.Disks;
using Crux.Scheduling;
using Crux.Scheduling.Replication;

namespace Crux.Operations.Services;

/// <summary>Judges the restore of a folder with two copies, before anything is downloaded.</summary>
public static class CopyRestores
{
    /// <summary>A copy in reach that could be promoted, and so may be newer than any snapshot; null if there is none.</summary>
    public static CopyState? FindUsable(ReplicaState? replicas) =>
        replicas?.Copies.FirstOrDefault(it =>
            it is { State: CopyStates.Current or CopyStates.Behind, Incomplete: false }
        );

    /// <summary>Why a restore without <c>--overwrite</c> is refused, though the primary's node is lost; null if it is not.</summary>
    public static string? FindBetterCopy(string owner, ReplicaState? replicas) =>
        FindUsable(replicas) is { } copy
            ? $"{copy.Node} has a copy of {owner}, which may be newer than the snapshot. To go on with that, see "
                + $"'crux volume promote {owner} --node {copy.Node}'. To discard it, add --overwrite."
            : null;

    /// <summary>Null if the folder has one copy.</summary>
    internal static ReplicaState? ReplicasOf(string owner, IEnumerable<VolumeState> volumes) =>
        volumes.FirstOrDefault(it => it.Replicas is not null && VolumeNames.Parse(it).Owner == owner)?.Replicas;

    /// <summary>Why a restore with <c>--overwrite</c> would fail; null if nothing speaks against it.</summary>
    /// <param name="node">Where the snapshot is to go.</param>
    /// <param name="bytes">What the snapshot takes on disk.</param>
    public static string? FindRefusal(string owner, ReplicaState? replicas, string node, long bytes)
    {
        const string Elsewhere = "with --to and a node that has neither copy. It then gets two new copies";
        var copy = replicas?.Copies.FirstOrDefault(it => it.Node == node);
        if (replicas is null || copy is not { State: CopyStates.Current or CopyStates.Syncing or CopyStates.Behind })
            return null;
        var isOpen = replicas.TotalBytes > 0;
        if (isOpen && !copy.Primary)
            return $"{node} has the secondary copy of {owner}. Leave out --to, so that it is restored on its primary.";
        if (!isOpen)
            return $"The copy of {owner} on {node} is not open; see 'crux volume ls'. Wait for that, or restore it {Elsewhere}.";
        return bytes <= replicas.FreeBytes
            ? null
            : $"The snapshot has {DiskText.Size(bytes)}, and {owner} has {DiskText.Size(replicas.FreeBytes)} free "
                + $"beside its present data, which stays until the restore is complete. Restore it {Elsewhere}.";
    }
}
