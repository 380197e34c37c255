namespace Crux.Ingress;

/// <summary>The histogram of the time from a request's head to its answer's head.</summary>
public static class LatencyBuckets
{
    private static readonly double[] Milliseconds =
    [
        1,
        2.5,
        5,
        10,
        25,
        50,
        100,
        250,
        500,
        1_000,
        2_500,
        5_000,
        10_000,
        double.PositiveInfinity,
    ];

    /// <summary>The upper bounds, in milliseconds. They are part of the protocol.</summary>
    public static IReadOnlyList<double> Bounds => Milliseconds;

    /// <summary>The bucket of a time.</summary>
    public static int IndexOf(double milliseconds) =>
        Array.BinarySearch(Milliseconds, milliseconds) is var found && found >= 0 ? found : ~found;

    /// <summary>The bound within which a share of the requests was answered; null if there were none.</summary>
    public static double? Percentile(IReadOnlyList<long> counts, double share)
    {
        var left = counts.Sum() * share;
        foreach (var (count, bound) in counts.Zip(Milliseconds).Where(it => it.First > 0))
        {
            if ((left -= count) <= 0)
                return bound;
        }
        return null;
    }
}
