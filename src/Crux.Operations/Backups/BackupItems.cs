using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Store.Wire;

namespace Crux.Operations.Backups;

/// <summary>Reads and changes the entries of a backup of group info.</summary>
internal static class BackupItems
{
    public static BackupContents Read(Backup backup)
    {
        var entries = backup.Items.Select(item => new InfoEntry(item.Key, item.Value.Memory, item.Revision));
        return new(new InfoListing([.. entries], backup.Revision));
    }

    /// <summary>See <see cref="BackupContents.VoidReplicas"/>.</summary>
    public static void VoidReplicas(Backup backup)
    {
        foreach (var item in backup.Items.Where(it => it.Key.StartsWith(IntentKeys.Replicas, StringComparison.Ordinal)))
        {
            item.Value = BackupContents.VoidReplicas(item.Value);
            // Otherwise a node that has slept since the backup could win a swap on the revision that it remembers.
            item.Revision = 1;
        }
    }

    /// <summary>Makes the restored store begin with a hold.</summary>
    public static void AddHold(Backup backup, long nowUnixMs)
    {
        var (key, value) = BackupContents.CreateHold(nowUnixMs);
        if (backup.Items.FirstOrDefault(item => item.Key == key) is { } earlier)
            backup.Items.Remove(earlier);
        backup.Items.Add(
            new Item
            {
                Key = key,
                Value = value,
                Revision = 1,
            }
        );
    }
}
