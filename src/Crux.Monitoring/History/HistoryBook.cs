namespace Crux.Monitoring.History;

/// <summary>One node's part of the last hour of each service. It does no IO.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class HistoryBook
{
    /// <summary>Further services get no history on this node until others have expired.</summary>
    public const int MaxServices = 1_000;

    private const int Version = 1;

    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<HistoryPoint>> _services = [];
    private Dictionary<string, HistoryPoint> _open = [];
    private Dictionary<string, ProcessReading> _before = [];
    private long _beforeUnixMs;

    /// <summary>Whether it holds nothing, and has nothing to add.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
                return _services.Count + _open.Count == 0;
        }
    }

    /// <summary>Counts requests of the ingress towards the next point.</summary>
    public void AddRouted(string service, long requests, long errors)
    {
        lock (_gate)
        {
            var point = OpenPointOf(service);
            point.Routed += requests;
            point.RoutedErrors += errors;
        }
    }

    /// <summary>Takes the reading from which the next one is measured.</summary>
    public void Begin(long unixMs, IEnumerable<ProcessReading> readings)
    {
        lock (_gate)
        {
            _before = readings.DistinctBy(it => it.Process).ToDictionary(it => it.Process);
            _beforeUnixMs = unixMs;
        }
    }

    /// <summary>Ends the step that is nearest to the time of the readings.</summary>
    public void EndStep(long unixMs, IReadOnlyList<ProcessReading> readings)
    {
        lock (_gate)
        {
            foreach (var reading in readings)
                Add(reading, seconds: Math.Max(1, (unixMs - _beforeUnixMs) / 1000.0));
            var step = (unixMs + (HistoryPoints.StepMs / 2)) / HistoryPoints.StepMs * HistoryPoints.StepMs;
            // After the clock was set back, the points from its future go too: two for one step would be added up.
            DropOutside(step - HistoryPoints.KeptMs, step);
            foreach (var (service, point) in _open)
            {
                point.UnixMs = step;
                if (_services.Count < MaxServices)
                    _services.TryAdd(service, []);
                _services.GetValueOrDefault(service)?.Add(point);
            }
            _open = [];
            Begin(unixMs, readings);
        }
    }

    /// <summary>The oldest first. Nobody changes the points.</summary>
    public List<HistoryPoint> Of(string service)
    {
        lock (_gate)
            return [.. _services.GetValueOrDefault(service) ?? []];
    }

    public StoredHistory Export()
    {
        lock (_gate)
            return new()
            {
                Version = Version,
                Services = { _services.Select(it => new ServiceHistory { Service = it.Key, Points = { it.Value } }) },
            };
    }

    /// <summary>Ignores another version.</summary>
    public void Import(StoredHistory stored)
    {
        lock (_gate)
        {
            foreach (var history in stored.Version == Version ? stored.Services.Take(MaxServices) : [])
                _services[history.Service] = [.. history.Points];
        }
    }

    private HistoryPoint OpenPointOf(string service) =>
        _open.TryGetValue(service, out var point) ? point : _open[service] = new();

    private void Add(ProcessReading now, double seconds)
    {
        // The totals of a process that is older than the last reading, and was not in it, cover an unknown time.
        var isNew = now.StartedUnixMs >= _beforeUnixMs;
        var before = _before.GetValueOrDefault(now.Process) ?? (isNew ? now with { CpuSeconds = 0 } : now);
        var point = OpenPointOf(now.Service);
        point.Instances++;
        point.Cpu += (float)(Math.Max(0, now.CpuSeconds - before.CpuSeconds) / seconds);
        point.MemoryBytes += now.MemoryBytes;
        if (now.Calls is not { } calls)
            return;
        var isYoung = now.StartedUnixMs >= _beforeUnixMs - HistoryPoints.StepMs;
        var (finished, failed) = (isNew ? null : before.Calls) ?? (isYoung ? (0, 0) : calls);
        point.Served += Math.Max(0, calls.Finished - finished);
        point.ServedErrors += Math.Max(0, calls.Failed - failed);
    }

    private void DropOutside(long afterUnixMs, long beforeUnixMs)
    {
        foreach (var (service, points) in _services)
        {
            points.RemoveAll(point => point.UnixMs <= afterUnixMs || point.UnixMs >= beforeUnixMs);
            if (points.Count == 0)
                _services.Remove(service);
        }
    }
}
