using Crux.Intent.Hordes;
using Crux.Pastiche.S3.Keys;
using Crux.Store.Wire;

namespace Crux.Backups.Sites;

/// <summary>Keeps a restore of group info from letting in again whom the flock has shut out since the backup.</summary>
public static class RemovedAccess
{
    /// <summary>Where the records of hordes are.</summary>
    public const string HordePrefix = HordeKeys.Prefix;

    private const string Operators = HordeKeys.Prefix + "operators/",
        Peers = HordeKeys.Prefix + "peers/";

    /// <summary>Each lock is written with the first record of its kinds and never deleted.</summary>
    private static readonly (string Lock, string[] Prefixes)[] Kinds =
    [
        (HordeKeys.Lock, [Operators, Peers, HordeKeys.Contacts]),
        (KeyFormat.LockKey, [KeyFormat.KeysPrefix]),
    ];

    /// <summary>
    /// Gives each operator and peer of a horde, and each S3 key, of a backup the record that it has later, or removes it.
    /// Returns what has changed, in words.
    /// </summary>
    /// <param name="later">A later state of the same store, or the part of it that is known.</param>
    public static List<string> Limit(Backup backup, IEnumerable<Item> later)
    {
        var known = later.ToDictionary(item => item.Key);
        List<string> changed = [];
        // Without its lock the store is a new one, and lacks the records without anybody having removed them.
        foreach (var (lockKey, prefixes) in Kinds.Where(kind => known.ContainsKey(kind.Lock)))
        {
            foreach (
                var item in backup
                    .Items.Where(it => prefixes.Any(prefix => it.Key.StartsWith(prefix, StringComparison.Ordinal)))
                    .ToList()
            )
            {
                var newer = known.GetValueOrDefault(item.Key);
                if (newer?.Value != item.Value && NameOf(item) is { } name)
                    changed.Add(name);
                if (newer is null)
                    backup.Items.Remove(item);
                else
                    item.Value = newer.Value;
            }

            // So that the restored store can tell the next restore the same.
            if (backup.Items.All(item => item.Key != lockKey))
                backup.Items.Add(new Item { Key = lockKey, Revision = 1 });
        }
        return changed;
    }

    private static string? NameOf(Item item) =>
        item.Key.StartsWith(Operators, StringComparison.Ordinal) ? $"the operator {item.Key[Operators.Length..]}"
        : item.Key.StartsWith(Peers, StringComparison.Ordinal) ? $"the peer {item.Key[Peers.Length..]}"
        : item.Key.StartsWith(KeyFormat.KeysPrefix, StringComparison.Ordinal)
        && KeyFormat.TryRead(item.Value.Memory, out _, out var key)
            ? $"the S3 key {key.Name}"
        : null;
}
