using Crux.Khan.Planning;

namespace Crux.Placement.Dean;

/// <summary>Decides when a node reports a new figure for its disk. Each new figure makes proctor plan again. It does no IO.</summary>
internal static class DiskGauge
{
    private const int StepPercent = 5;

    /// <summary>The figure to report: <paramref name="reported"/> again, unless <paramref name="now"/> differs enough.</summary>
    public static DiskSpace Next(DiskSpace reported, DiskSpace now)
    {
        // The disk could not be read.
        if (now.TotalBytes == 0)
            return reported;
        // The size of a ZFS data set changes all the time.
        var step = now.TotalBytes / 100 * StepPercent;
        var hasMoved =
            Math.Abs(now.FreeBytes - reported.FreeBytes) >= step
            || Math.Abs(now.TotalBytes - reported.TotalBytes) >= step;
        var isWorse = (now.IsLow && !reported.IsLow) || (now.IsFull && !reported.IsFull);
        // With a margin, so that a disk at a limit does not change its state with every file.
        var less = now with { FreeBytes = now.FreeBytes - (now.FreeBytes / 20) };
        var isBetter = (reported.IsLow && !less.IsLow) || (reported.IsFull && !less.IsFull);
        return hasMoved || isWorse || isBetter ? now : reported;
    }
}
