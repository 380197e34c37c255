using Crux.Ingress.Serving;
using Crux.Khan;

namespace Crux.Ingress.Policies;

/// <summary>Finds the guards that a request must pass besides its own route's, because a service might read its path as theirs.</summary>
/// <remarks>Immutable, and it does no IO.</remarks>
internal sealed class GuardMap
{
    private readonly RouteTable<ServedRoute[]> _folded;
    private readonly ILookup<string, (string Path, Guards Guards)> _prefixes;
    private readonly HashSet<string> _hosts,
        _wildcards;

    public GuardMap(IReadOnlyList<ServedRoute> routes)
    {
        _hosts = [.. routes.Where(it => it.Guards is not null).Select(it => it.Route.Host)];
        _wildcards = [.. _hosts.Select(HostNames.WildcardOf).OfType<string>()];
        var places = routes
            .Where(it => Concerns(it.Route.Host))
            .GroupBy(it => (it.Route.Host, Path: PathReadings.Fold(it.Route.Path)));
        _folded = new(places.Select(place => (place.Key.Host, place.Key.Path, place.ToArray())));
        _prefixes = routes
            .Where(it => it.Guards is not null && it.Route.Options.Guards.CoversPrefix)
            .ToLookup(it => it.Route.Host, it => (PathReadings.Fold(it.Route.Path), it.Guards!));
    }

    /// <summary>Whether a name that this host's routes serve can have a route with guards.</summary>
    public bool Concerns(string host) =>
        _hosts.Contains(host)
        || _wildcards.Contains(host)
        || (HostNames.WildcardOf(host) is { } wildcard && _hosts.Contains(wildcard));

    /// <summary>Null if there are none.</summary>
    /// <param name="chosen">The request's route.</param>
    /// <param name="path">As the client wrote it, without the query.</param>
    /// <param name="stripped">The same as the service gets it; null if the route does not strip.</param>
    public List<Guards>? FindFurther(TableRoute chosen, string name, string path, string? stripped)
    {
        List<Guards>? found = null;
        Look(path, isStripped: false);
        if (stripped is not null)
            Look(stripped, isStripped: true);
        return found;

        void Look(string written, bool isStripped)
        {
            if (PathReadings.IsPlain(written))
            {
                Add(written, isStripped, leastLength: 0);
                return;
            }
            foreach (var reading in PathReadings.Of(written))
            {
                Add(reading, isStripped, leastLength: 0);
                // Only a route of exactly that name: an open "/robots.txt" does not fall to a guarded "/".
                if (PathReadings.WithoutSuffix(reading) is { } stem)
                    Add(stem, isStripped, stem.Length);
            }
        }

        void Add(string reading, bool isStripped, int leastLength)
        {
            foreach (var (route, _, _, guards) in _folded.Find(name, reading) ?? [])
            {
                if (guards is null || ReferenceEquals(route, chosen) || route.Path.Length < leastLength)
                    continue;
                // With "/api" stripped, "/api/admin" is the "/admin" of the same service.
                var isSamePlace = route.Service == chosen.Service && route.Path.Length > 0 && !route.Options.Strips;
                if ((!isStripped || isSamePlace) && found?.Contains(guards) != true)
                    (found ??= []).Add(guards);
            }
            if (isStripped)
                return;
            // As with whole segments, a route with a longer path inherits no guards.
            foreach (var (prefix, guards) in _prefixes[chosen.Host])
            {
                var isCovered =
                    prefix.Length > chosen.Path.Length && reading.StartsWith(prefix, StringComparison.Ordinal);
                if (isCovered && found?.Contains(guards) != true)
                    (found ??= []).Add(guards);
            }
        }
    }
}
