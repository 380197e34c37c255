using Crux.Ingress.Serving;
using Crux.Scheduling;

namespace Crux.Ingress.Operations;

/// <summary>Adds up what a node's gateways report. It does no IO.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Totals
{
    /// <summary>A gateway repeats its open requests five times a second, so after this time they have ended, or it has.</summary>
    private static readonly TimeSpan OpenTime = TimeSpan.FromSeconds(1);

    /// <summary>An instance that has had no request for so long is forgotten.</summary>
    private static readonly TimeSpan KeepTime = TimeSpan.FromMinutes(10);

    /// <summary>A quiet route may not have another request for days, so an undelivered one is a trouble only so long.</summary>
    private static readonly TimeSpan ProblemTime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, (RouteReport Sum, ErrorShare Errors)> _routes = [];
    private readonly Dictionary<string, Dictionary<string, (CallReport Calls, Instant At)>> _instances = [];
    private Instant _sweepAt;

    /// <param name="table">The routes that it does not have are forgotten.</param>
    public void Add(IngressReport report, IngressTable? table, Instant now)
    {
        lock (_gate)
        {
            foreach (var route in report.Routes)
            {
                var (sum, errors) = _routes.GetValueOrDefault(route.Route);
                _routes[route.Route] = (
                    Sum(sum, route),
                    errors.Add(
                        route.Statuses.ElementAtOrDefault(RouteCounter.StatusClasses - 1),
                        route.Statuses.Sum(),
                        now
                    )
                );
            }
            foreach (var calls in report.Instances)
            {
                var instances = _instances[calls.Service] = _instances.GetValueOrDefault(calls.Service) ?? [];
                var before = instances.GetValueOrDefault(calls.Id).Calls ?? new();
                instances[calls.Id] = (
                    new()
                    {
                        Finished = before.Finished + calls.Finished,
                        Failed = before.Failed + calls.Failed,
                        Open = calls.Open,
                    },
                    now
                );
            }
            if (now >= _sweepAt)
                Sweep(table, now);
        }
    }

    /// <summary>Null if the route has had no request. Nobody changes the result.</summary>
    public RouteReport? Of(string route)
    {
        lock (_gate)
            return _routes.GetValueOrDefault(route).Sum;
    }

    /// <summary>Why the route's last request was not delivered; null if it was, or if that is long ago.</summary>
    public string? FindProblem(string route, Instant now)
    {
        lock (_gate)
        {
            var (sum, errors) = _routes.GetValueOrDefault(route);
            return sum is { Problem.Length: > 0 } && now - errors.At < ProblemTime ? sum.Problem : null;
        }
    }

    /// <inheritdoc cref="ErrorShare.IsHigh"/>
    public bool HasManyErrors(string route, Instant now)
    {
        lock (_gate)
            return _routes.GetValueOrDefault(route).Errors.IsHigh(now);
    }

    /// <summary>The service's instances that have had requests, the newest of them.</summary>
    public List<(string Id, CallReport Calls)> CallsOf(string service, Instant now)
    {
        const int MaxInstances = 128;
        lock (_gate)
        {
            var recent = (_instances.GetValueOrDefault(service) ?? [])
                .Where(it => now - it.Value.At < KeepTime)
                .OrderByDescending(it => it.Value.At);
            return
            [
                .. recent
                    .Take(MaxInstances)
                    .Select(it =>
                        (it.Key, now - it.Value.At < OpenTime ? it.Value.Calls : new(it.Value.Calls) { Open = 0 })
                    ),
            ];
        }
    }

    private static RouteReport Sum(RouteReport? before, RouteReport more) =>
        before is null
            ? more
            : new()
            {
                Route = more.Route,
                Statuses = { before.Statuses.Zip(more.Statuses, (a, b) => a + b) },
                Latencies = { before.Latencies.Zip(more.Latencies, (a, b) => a + b) },
                Problem = more.Problem,
            };

    private void Sweep(IngressTable? table, Instant now)
    {
        _sweepAt = now + (KeepTime / 10);
        foreach (
            var route in _routes.Keys.Except((table?.Routes ?? []).Select(RouteCounter.NameOf).Append("")).ToList()
        )
            _routes.Remove(route);
        foreach (var (service, instances) in _instances)
        {
            foreach (var (id, _) in instances.Where(it => now - it.Value.At >= KeepTime))
                instances.Remove(id);
            if (instances.Count == 0)
                _instances.Remove(service);
        }
    }
}
