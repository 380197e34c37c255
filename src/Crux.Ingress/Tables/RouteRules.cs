using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Ingress.Tables;

/// <summary>Decides which routes an ingress node serves. It does no IO.</summary>
internal static class RouteRules
{
    /// <summary>The routes of the versions that should run, in a fixed order.</summary>
    /// <param name="before">What the node has served so far.</param>
    /// <param name="isInDoubt">
    /// Whether group info may lack what operators have asked for.
    /// Then no route is removed, and none changes except to gain guards.
    /// </param>
    public static List<TableRoute> Choose(Catalog catalog, IReadOnlyList<TableRoute> before, bool isInDoubt)
    {
        var known = before.ToDictionary(route => (route.Host, route.Path, route.Service));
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
            .Select(it => it.Route)
            .ToList();
        // Also in doubt, a route gains a guard.
        var guarded = wanted.Where(HasGuards).Select(route => (route.Host, route.Path, route.Service)).ToHashSet();
        kept = kept.Where(route => HasGuards(route) || !guarded.Contains((route.Host, route.Path, route.Service)));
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
        Dictionary<(string, string, string), TableRoute> known
    )
    {
        var wish = versions.Requested;
        var service = versions.Effective ?? wish;
        var routes = versions.Effective?.Statement.Program.Routes ?? [];
        if (routes.Count + wish.Statement.Program.Routes.Count == 0)
            return [];
        var requested = wish.Statement.Program.Routes.Select(PlaceOf).ToHashSet();
        // As with instances, what already serves stays when its operator is removed. It stays as it was, with its guards.
        if (!IsSigned(service, signatures))
        {
            var places = routes.Select(PlaceOf).ToHashSet();
            return known
                .Values.Where(route => route.Service == service.Name)
                .Where(route => places.Contains((route.Host, route.Path)) || HasGuards(route))
                .Select(route => (route, requested.Contains((route.Host, route.Path))));
        }
        // A new guard holds at once, also while the rollout that it comes with waits, and after that has failed.
        var guarded = (
            ReferenceEquals(wish, service) || IsSigned(wish, signatures) ? wish.Statement.Program.Routes : []
        )
            .Where(route => route.Options.HasGuards)
            .ToDictionary(PlaceOf);
        var others = (versions.Previous?.Statement.Program.Routes ?? []).ToDictionary(PlaceOf, route => route.Port);
        return routes
            .UnionBy(guarded.Values, PlaceOf)
            .Select(route =>
            {
                var before = known.GetValueOrDefault((route.Host, route.Path, service.Name));
                var guards = guarded.TryGetValue(PlaceOf(route), out var newest)
                    ? GuardsOf(wish, newest, signatures, before)
                    : GuardsOf(service, route, signatures, before);
                // While a port is being renamed, the old instances have only the old name.
                string[] ports = [route.Port, others.GetValueOrDefault(PlaceOf(route), route.Port)];
                return (TableRoutes.Of(service, route, ports.Distinct(), guards), requested.Contains(PlaceOf(route)));
            });
    }

    private static bool HasGuards(TableRoute route) => route.Options?.Guards is not null;

    private static bool IsSigned(ListedService service, Signatures signatures) =>
        service.Sources.List is { } list && signatures.CheckList(list.List) is null;

    private static TableGuards? GuardsOf(
        ListedService service,
        RouteLine route,
        Signatures signatures,
        TableRoute? before
    )
    {
        var guards = TableRoutes.GuardsOf(route.Options);
        if (guards?.Password is not { } password)
            return guards;
        // Any member can write a manifest. Only a signed one says who gets in.
        if (signatures.CheckService(service) is not null)
        {
            guards.Password = before?.Options?.Guards?.Password ?? password;
            return guards;
        }
        password.Owner = SecretName.Of(route.Options.PasswordSecret, service.Name).Owner;
        password.Reference = service.ReferenceOf(route.Options.PasswordSecret);
        return guards;
    }

    private static (string, string) PlaceOf(RouteLine route) => (route.Host, route.Path);
}
