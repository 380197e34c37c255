using Crux.Backups.Repository;

namespace Crux.Backups.Rules;

/// <summary>Which snapshots are deleted.</summary>
internal static class RetentionRules
{
    /// <summary>What goes after a subject's last backup. Snapshots of another flock stay: it may be the one that is about to be restored.</summary>
    /// <param name="keep">How many scheduled snapshots stay; 0 for all.</param>
    public static List<Snapshot> Surplus(SnapshotList inventory, PartRecord record, int keep)
    {
        // Only a snapshot that the repository still has may cost an older one its place, and not after a later failure.
        if (record.Newest is not { } newest || !inventory.Complete.Any(it => it.Id == newest.Id))
            return [];
        if (record.Problem.Length > 0 && newest.MissingFiles == 0)
            return [];

        var older = inventory.Complete.Where(IsOlder).ToList();
        var scheduled = older.Append(newest).Where(it => it is { IsExtra: false, IsManual: false }).ToList();
        // A partial snapshot never takes the place of a whole one.
        var kept = scheduled.TakeLast(keep).Union(scheduled.Where(it => it.MissingFiles == 0).TakeLast(keep)).ToList();
        var replaced = older.Where(it =>
            !it.IsManual && !kept.Contains(it) && !(it.IsExtra && it.MissingFiles < newest.MissingFiles)
        );
        return [.. keep > 0 ? replaced : [], .. inventory.Unfinished.Where(IsOlder)];

        bool IsOlder(Snapshot it) =>
            it.Subject == newest.Subject
            && it.Flock == newest.Flock
            && it.UnixMs <= newest.UnixMs
            && it.Id != newest.Id;
    }
}
