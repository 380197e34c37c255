using Crux.Ingress.Serving;

namespace Crux.Ingress.Policies;

/// <summary>Decides which routes of a table need a <see cref="RoutePolicy"/>. It does no IO.</summary>
internal static class RoutePolicies
{
    /// <summary>Symfony and IIS serve the path in such a header, in place of the one that the guards have judged.</summary>
    private static readonly string[] PathOverrides = ["X-Original-URL", "X-Rewrite-URL"];

    /// <param name="routes">Those of HTTP.</param>
    public static IEnumerable<ServedRoute> AddTo(IReadOnlyList<ServedRoute> routes)
    {
        var map = new GuardMap(routes);
        // A service that believes such a header on one route believes it on all.
        var vouched = routes
            .SelectMany(it => it.Guards?.Settings.Ask?.Copied ?? [], (it, name) => (it.Route.Service, Name: name))
            // The client's credentials must reach the service that is asked, and its other routes.
            .Where(it => it.Name.ToLowerInvariant() is not ("authorization" or "cookie"))
            .Distinct()
            .ToLookup(it => it.Service, it => it.Name);
        foreach (var served in routes)
        {
            var route = served.Route;
            var isNearGuard = map.Concerns(route.Host);
            var reserved = RoutePolicy.SetOf(vouched[route.Service].Concat(isNearGuard ? PathOverrides : []));
            yield return route.Options is null && reserved.Count == 0
                ? served
                : served with
                {
                    Policy = new(served, isNearGuard ? map : null, reserved),
                };
        }
    }
}
