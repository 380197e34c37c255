using Crux.Launcher.Disks;

namespace Crux.Backups.Rules;

/// <summary>Whether a disk can take a staging copy, and when that copy is close enough to freeze the instance.</summary>
internal static class StagingRules
{
    private const int MaxRunningPasses = 8;
    private const long LeastReserveBytes = 2L << 30;

    private static readonly TimeSpan ShortPass = TimeSpan.FromSeconds(1);

    /// <summary>Null if the copy leaves the reserve free.</summary>
    /// <param name="isCloned">Whether the copy shares its blocks with the volumes.</param>
    public static string? FindLack(DiskRoom room, long volumeBytes, bool isCloned)
    {
        var needed = ReserveOf(room, volumeBytes) + (isCloned ? 0 : volumeBytes);
        return room.TotalBytes == 0 ? "The free space of its disk is unknown."
            : room.FreeBytes < needed
                ? $"Its disk has {DiskText.Size(room.FreeBytes)} free, and that needs {DiskText.Size(needed)}."
            : null;
    }

    /// <summary>Whether the copy must go at once, so that no instance finds the disk full because of it.</summary>
    public static bool IsCrowding(DiskRoom room, long volumeBytes) => room.FreeBytes < ReserveOf(room, volumeBytes) / 2;

    /// <summary>Whether one more pass while the instance runs is likely to shorten the freeze.</summary>
    /// <remarks>
    /// The frozen pass copies what has changed during the last one. So while that is near the limit, any gain is worth a pass,
    /// and so is the chance of a quiet moment between two checkpoints of a database.
    /// </remarks>
    public static bool NeedsAnotherPass(int passes, TimeSpan last, TimeSpan before, TimeSpan freezeLimit) =>
        passes < MaxRunningPasses && last >= ShortPass && (last < before / 2 || last > freezeLimit / 2);

    private static long ReserveOf(DiskRoom room, long volumeBytes) =>
        Math.Min(room.TotalBytes / 10, Math.Max(LeastReserveBytes, volumeBytes));
}
