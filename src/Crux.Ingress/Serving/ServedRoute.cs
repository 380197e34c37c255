using Crux.Ingress.Policies;

namespace Crux.Ingress.Serving;

/// <summary>A route with its instances and its counter.</summary>
/// <param name="Guards">Null if it has none.</param>
internal sealed record ServedRoute(TableRoute Route, BackendSet Backends, RouteCounter Counter, Guards? Guards)
{
    /// <summary>Null if its requests go straight to the service.</summary>
    public RoutePolicy? Policy { get; init; }
}
