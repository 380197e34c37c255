using System.Collections.Concurrent;

namespace Crux.Ingress.Serving;

/// <summary>The counters of a gateway's routes and instances.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class Counters
{
    private readonly ConcurrentDictionary<string, RouteCounter> _routes = [];
    private readonly ConcurrentDictionary<string, InstanceCounter> _instances = [];

    /// <summary>For requests that have no route. Their host names are not kept, because clients choose them.</summary>
    public RouteCounter Unrouted { get; } = new("");

    public RouteCounter Of(TableRoute route) => _routes.GetOrAdd(RouteCounter.NameOf(route), name => new(name));

    /// <param name="id">Empty for an instance that nobody has placed. No rollout asks about those.</param>
    public InstanceCounter Of(string service, string id) =>
        id.Length == 0 ? new(service, id) : _instances.GetOrAdd(id, _ => new(service, id));

    public void KeepOnly(IEnumerable<RouteCounter> routes) => KeepOnly(_routes, routes);

    public void KeepOnly(IEnumerable<InstanceCounter> instances) => KeepOnly(_instances, instances);

    /// <summary>What has happened since the last call.</summary>
    public IngressReport Take() =>
        new()
        {
            Routes =
            {
                _routes.Select(it => it.Value).Append(Unrouted).Select(counter => counter.Take()).OfType<RouteReport>(),
            },
            Instances = { _instances.Select(it => it.Value.Take()).OfType<InstanceCalls>() },
        };

    private static void KeepOnly<T>(ConcurrentDictionary<string, T> counters, IEnumerable<T> used)
    {
        var kept = used.ToHashSet();
        foreach (var unused in counters.Where(it => !kept.Contains(it.Value)))
            counters.TryRemove(unused);
    }
}
