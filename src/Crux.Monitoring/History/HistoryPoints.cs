namespace Crux.Monitoring.History;

/// <summary>The steps of a service's history, and how the points of several nodes add up.</summary>
public static class HistoryPoints
{
    /// <summary>All nodes read at the multiples of this time, so that their points can be added.</summary>
    public const long StepMs = 15_000;

    /// <summary>Older points are dropped.</summary>
    public const long KeptMs = 3_600_000;

    /// <summary>One point for each time, the oldest first.</summary>
    public static List<HistoryPoint> Sum(IEnumerable<HistoryPoint> points) =>
        [
            .. points
                .GroupBy(point => point.UnixMs)
                .OrderBy(same => same.Key)
                .Select(same => new HistoryPoint
                {
                    UnixMs = same.Key,
                    Instances = same.Sum(it => it.Instances),
                    Cpu = same.Sum(it => it.Cpu),
                    MemoryBytes = same.Sum(it => it.MemoryBytes),
                    Routed = same.Sum(it => it.Routed),
                    RoutedErrors = same.Sum(it => it.RoutedErrors),
                    Served = same.Sum(it => it.Served),
                    ServedErrors = same.Sum(it => it.ServedErrors),
                }),
        ];
}
