namespace Crux.Ingress.Serving;

/// <summary>A route with its instances and its counter.</summary>
internal sealed record ServedRoute(TableRoute Route, BackendSet Backends, RouteCounter Counter);
