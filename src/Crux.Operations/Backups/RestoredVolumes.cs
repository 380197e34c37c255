using Crux.Scheduling;
using Crux.Scheduling.Volumes;

namespace Crux.Operations.Backups;

/// <summary>What proctor's list of volumes says of a folder on the node of a restore.</summary>
public static class RestoredVolumes
{
    /// <summary>The refusal if a move has left the folder's old copy there; null if none has.</summary>
    public static string? FindOldCopy(string owner, string node, IEnumerable<VolumeState> volumes) =>
        On(node, owner, volumes).Any(it => it.IsOldCopy)
            ? $"{node} still has the old copy of {owner} from before a move. Add --overwrite to replace it, or name another node with --to."
            : null;

    /// <summary>Whether proctor has both the node's report of the folder, and its binding to that node.</summary>
    public static bool AreReported(string owner, string node, IEnumerable<VolumeState> volumes) =>
        On(node, owner, volumes).ToList() is [_, ..] present
        && !present.Exists(it => it.State is VolumeStates.Missing or VolumeStates.Orphaned);

    private static IEnumerable<VolumeState> On(string node, string owner, IEnumerable<VolumeState> volumes) =>
        volumes.Where(it => it.Node == node && it.Id.StartsWith($"{owner}.", StringComparison.Ordinal));
}
