namespace Crux.Machines.Flock.Scan;

/// <summary>When somebody who is no member counts as gone. Nobody watches him: he is met again only by the scan, which takes hours for a wide range.</summary>
internal static class Absence
{
    /// <summary>Slow sweeps that have not come upon him; one probe, or its answer, may be lost.</summary>
    public const int Sweeps = 4;

    /// <summary>However small the ranges: long enough for an operator to get there.</summary>
    public static readonly TimeSpan Least = TimeSpan.FromMinutes(10);

    /// <summary>Whether one who was last met at <paramref name="metAt"/> would have been met again by now.</summary>
    public static bool IsLong(FlockState state, Instant metAt)
    {
        var (options, silence) = (state.Options, state.Now - metAt);
        var addresses = options.Ranges.Sum(range => (long)range.Count) + options.Contacts.Length;
        return silence > Least && silence.TotalSeconds * options.SlowScanRate > Sweeps * addresses;
    }
}
