namespace Crux.Launcher.Protocol;

/// <summary>
/// How long a change waits that closely follows another. Each snapshot and each list of statuses goes through all instances,
/// so one for every change would make starting them cost the square of their number.
/// </summary>
public static class SnapshotPace
{
    private static readonly TimeSpan PerInstance = TimeSpan.FromMicroseconds(600);

    /// <summary>A shorter gap would batch next to nothing.</summary>
    private static readonly TimeSpan Shortest = TimeSpan.FromMilliseconds(10);

    /// <summary>The longest that the news of an exit may be late. Leases don't depend on it: the launcher enforces them itself.</summary>
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(300);

    /// <summary>The least time between two snapshots of so many instances. The first after a rest is never delayed.</summary>
    public static TimeSpan GapFor(int instances)
    {
        var gap = PerInstance * instances;
        if (gap < Shortest)
            return TimeSpan.Zero;
        return gap < Longest ? gap : Longest;
    }
}
