namespace Crux.Launcher.Disks;

/// <summary>Decides which leftovers to remove. It does no IO.</summary>
internal static class LeftoverRules
{
    /// <summary>Leftovers may take this share of the disk, and at most <see cref="MaxBytes"/>.</summary>
    private const int MaxPercent = 10;

    private const long MaxBytes = 20L << 30;

    // The planner calls a disk low under 10%, and full under 2% and 1 GiB. These are enough for it to count as recovered.
    private const int NotLowPercent = 11,
        NotFullPercent = 3;
    private const long NotFullBytes = 3L << 29;

    /// <summary>The largest first, so that few are lost. Logs go last.</summary>
    public static List<Leftover> Choose(IReadOnlyCollection<Leftover> leftovers, DiskRoom disk)
    {
        var due = BytesDue(leftovers.Sum(it => it.Bytes), disk);
        var chosen = new List<Leftover>();
        foreach (
            var leftover in leftovers.OrderBy(it => it.Kind == LeftoverKind.Record).ThenByDescending(it => it.Bytes)
        )
        {
            if (due <= 0)
                break;
            chosen.Add(leftover);
            due -= leftover.Bytes;
        }
        return chosen;
    }

    private static long BytesDue(long kept, DiskRoom disk)
    {
        if (disk.TotalBytes == 0)
            return 0;
        var percent = disk.TotalBytes / 100;
        long[] wantedFree = [percent * NotLowPercent, Math.Min(NotFullBytes, percent * NotFullPercent)];
        // A goal that is out of reach is dropped: when another program has filled the disk, the logs would be lost for nothing.
        var missing = wantedFree.Select(free => free - disk.FreeBytes).Where(bytes => bytes <= kept);
        return missing.Append(kept - Math.Min(MaxBytes, percent * MaxPercent)).Max();
    }
}
