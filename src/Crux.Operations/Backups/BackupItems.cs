using Crux.Contracts.Info;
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
