using System.Globalization;
using Crux.Contracts.Instances;

namespace Crux.Launcher.Disks;

/// <summary>Sizes and users of a disk, for people.</summary>
public static class DiskText
{
    private const int MaxNamed = 3;

    /// <summary>In the units in which lists state sizes.</summary>
    public static string Size(long bytes) =>
        bytes switch
        {
            >= 1L << 30 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1L << 30):0.0} GiB"),
            >= 1L << 20 => string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1L << 20):0.0} MiB"),
            // "0 KiB" would say that a snapshot is empty.
            > 0 and < 1L << 10 => "1 KiB",
            _ => string.Create(CultureInfo.InvariantCulture, $"{bytes >> 10} KiB"),
        };

    /// <summary>The largest users, such as "web1.0 (4.1 GiB), other programs (2.0 GiB)". Those under 1% of the disk are left out.</summary>
    public static string Largest(DiskUse use)
    {
        if (use.InodePercent > 0)
            return $"too many files, which take {use.InodePercent}% of its inodes";
        var largest = use.Users.Where((user, place) => place == 0 || user.Bytes >= use.TotalBytes / 100).Take(MaxNamed);
        return string.Join(", ", largest.Select(user => $"{user.Name} ({Size(user.Bytes)})"));
    }
}
