using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Ingress.Tables;

/// <summary>Decides which routes an ingress node serves. It does no IO.</summary>
internal static class RouteRules
{
    /// <summary>The routes of the versions that should run, in a fixed order.</summary>
    /// <param name="before">What the node has served so far.</param>
    /// <param name="isInDoubt">Whether group info may lack what operators have asked for. Then no route is removed or changed.</param>
    public static List<TableRoute> Choose(Catalog catalog, IReadOnlyList<TableRoute> before, bool isInDoubt)
    {
        var known = before.Select(route => (route.Host, route.Path, route.Service)).ToHashSet();
        var unreadable = catalog
            .Intent.Lists.Values.Where(list => list.Problem is not null)
            .Select(list => list.Name)
            .ToHashSet();
        var kept = before.Where(route =>
            isInDoubt
            || unreadable.Contains(route.List)
            || catalog.Services.GetValueOrDefault(route.Service) is { Effective: null }
        );
        // A revert can bring back a route that another service has got since. That one keeps it.
        var wanted = catalog
            .Services.Values.SelectMany(versions => RoutesOf(versions, catalog.Signatures, known))
            .OrderBy(it => !it.IsRequested)
            .Select(it => it.Route);
        var claims = new RouteClaims();
        var chosen = kept.Concat(wanted)
            .Where(route => claims.Add(route.Service, new(route.Host, route.Path, route.Plain, "")) is null);
        return
        [
            .. chosen
                .DistinctBy(route => (route.Host, route.Path))
                .OrderBy(route => route.Host, StringComparer.Ordinal)
                .ThenBy(route => route.Path, StringComparer.Ordinal),
        ];
    }

    private static IEnumerable<(TableRoute Route, bool IsRequested)> RoutesOf(
        ServiceVersions versions,
        Signatures signatures,
        HashSet<(string, string, string)> known
    )
    {
        if (versions.Effective is not { Statement.Program.Routes: [_, ..] routes } service)
            return [];
        // As with instances, what already serves stays when its operator is removed.
        var isSigned = service.Sources.List is { } list && signatures.CheckList(list.List) is null;
        var requested = versions.Requested.Statement.Program.Routes.Select(PlaceOf).ToHashSet();
        var others = (versions.Previous?.Statement.Program.Routes ?? []).ToDictionary(PlaceOf, route => route.Port);
        return routes
            .Where(route => isSigned || known.Contains((route.Host, route.Path, service.Name)))
            .Select(route =>
            {
                var made = new TableRoute
                {
                    Host = route.Host,
                    Path = route.Path,
                    Plain = route.IsPlain,
                    Service = service.Name,
                    List = service.List,
                };
                // While a port is being renamed, the old instances have only the old name.
                made.Ports.AddRange(
                    new[] { route.Port, others.GetValueOrDefault(PlaceOf(route), route.Port) }.Distinct()
                );
                return (made, requested.Contains(PlaceOf(route)));
            });
    }

    private static (string, string) PlaceOf(RouteLine route) => (route.Host, route.Path);
}
