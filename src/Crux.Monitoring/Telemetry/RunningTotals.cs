namespace Crux.Monitoring.Telemetry;

/// <summary>Sums counters whose sources come and go, such as the processes of one instance, into series that never decrease.</summary>
/// <remarks>Thread-safe. A series ends with its last source.</remarks>
internal sealed class RunningTotals<TSeries>
    where TSeries : notnull
{
    private readonly Lock _gate = new();
    private Dictionary<string, double> _sources = [];
    private Dictionary<TSeries, double> _totals = [];

    public IReadOnlyDictionary<TSeries, double> Update(
        IEnumerable<(TSeries Series, string Source, double Value)> readings
    )
    {
        lock (_gate)
        {
            var (sources, totals) = (new Dictionary<string, double>(), new Dictionary<TSeries, double>());
            foreach (var (series, source, value) in readings)
            {
                totals[series] =
                    totals.GetValueOrDefault(series, _totals.GetValueOrDefault(series))
                    + Math.Max(0, value - _sources.GetValueOrDefault(source));
                sources[source] = value;
            }
            _sources = sources;
            return _totals = totals;
        }
    }
}
