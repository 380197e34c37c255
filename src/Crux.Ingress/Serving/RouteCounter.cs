namespace Crux.Ingress.Serving;

/// <summary>Counts the requests of one route.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class RouteCounter(string route)
{
    public const int StatusClasses = 5;

    private readonly long[] _statuses = new long[StatusClasses],
        _latencies = new long[LatencyBuckets.Bounds.Count];
    private volatile string _problem = "";
    private volatile bool _hasNews;

    /// <summary>It has the service, so that the counts begin anew when a route goes to another.</summary>
    public static string NameOf(TableRoute route) => $"{route.Service} {route.Host}{route.Path}";

    public static string ServiceOf(string name) => name.Split(' ')[0];

    /// <param name="problem">Why it was not delivered; empty if it was.</param>
    public void Count(int status, double milliseconds, string problem)
    {
        Interlocked.Increment(ref _statuses[Math.Clamp(status / 100, 1, StatusClasses) - 1]);
        Interlocked.Increment(ref _latencies[LatencyBuckets.IndexOf(milliseconds)]);
        _problem = problem;
        _hasNews = true;
    }

    /// <summary>What has happened since the last call; null if nothing.</summary>
    public RouteReport? Take()
    {
        if (!_hasNews)
            return null;
        _hasNews = false;
        return new()
        {
            Route = route,
            Statuses = { Empty(_statuses) },
            Latencies = { Empty(_latencies) },
            Problem = _problem,
        };
    }

    private static IEnumerable<long> Empty(long[] counts) =>
        counts.Select((_, place) => Interlocked.Exchange(ref counts[place], 0));
}
