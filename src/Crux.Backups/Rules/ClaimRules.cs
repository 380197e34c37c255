using Crux.Backups.Repository;
using Crux.Store.Wire;
using Google.Protobuf;

namespace Crux.Backups.Rules;

/// <summary>
/// Which flock may write to a target. A restored site has the same root key as the original and another uuid.
/// If it is only a trial, its snapshots must not become the newest.
/// </summary>
public static class ClaimRules
{
    /// <summary>What it means not to have claimed the target.</summary>
    public const string Unclaimed = "This flock only reads the backup target, so it takes no backups.";

    /// <summary>What to do about that.</summary>
    public const string Advice = "Unless this is a trial, run 'crux backup target claim'.";

    /// <summary>In place of a uuid, which no flock has.</summary>
    private const string NoFlock = "none";

    /// <summary>Takes the claim out of a backup of group info unless it still holds. Returns whether a target is left unclaimed.</summary>
    /// <param name="present">What the store holds now; null if that is unknown.</param>
    /// <param name="flock">The uuid of the flock that gets the backup.</param>
    public static bool Withdraw(Backup backup, IEnumerable<Item>? present, string flock)
    {
        var item = backup.Items.FirstOrDefault(it => it.Key == BackupKeys.Target);
        if (Read(item) is not { } record)
            return false;

        // The target may have been removed or replaced since, and be another site's by now.
        var now = Read(present?.FirstOrDefault(it => it.Key == BackupKeys.Target));
        var holds = present is null
            ? record.Writer == flock
            : now is not null && MayWrite(now, flock) && IsSameRepository(now, record);
        record.Writer = holds ? flock : NoFlock;
        item!.Value = record.ToByteString();
        return !holds;
    }

    internal static bool MayWrite(TargetRecord record, string flock) =>
        record.Writer.Length == 0 || record.Writer == flock;

    /// <summary>The writer of a target that is being set.</summary>
    /// <param name="before">The present target, if it names the same repository.</param>
    internal static string WriterOf(TargetRecord? before, SnapshotList inventory, string flock)
    {
        if (before is not null)
            return MayWrite(before, flock) ? flock : NoFlock;
        return inventory.Complete is [.., var newest] && newest.Flock != flock ? NoFlock : flock;
    }

    private static TargetRecord? Read(Item? item) =>
        item is null ? null : Messages.TryParse(TargetRecord.Parser, item.Value.Memory);

    private static bool IsSameRepository(TargetRecord one, TargetRecord other) =>
        TargetRules.Read(one)?.Repository == TargetRules.Read(other)?.Repository;
}
