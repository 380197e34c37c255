using Crux.Khan;

namespace Crux.Ingress.Serving;

/// <summary>Finds the route of a request: the exact host before its wildcard, and the longest path first. Immutable, and it does no IO.</summary>
internal sealed class RouteTable<T>(IEnumerable<(string Host, string Path, T Value)> routes)
    where T : class
{
    private readonly Dictionary<string, (string Path, T Value)[]> _byHost = routes
        .GroupBy(route => route.Host)
        .ToDictionary(
            host => host.Key,
            host =>
                host.OrderByDescending(route => route.Path.Length).Select(route => (route.Path, route.Value)).ToArray()
        );

    /// <summary>The name in a <c>Host</c> header, as routes spell it.</summary>
    public static string NameOf(string header)
    {
        var colon = header.LastIndexOf(':');
        var name = colon >= 0 && !header.EndsWith(']') ? header[..colon] : header;
        return (name.EndsWith('.') ? name[..^1] : name).ToLowerInvariant();
    }

    /// <summary>The host of the routes that a name has, which may be a wildcard; null if it has none.</summary>
    public string? FindHost(string name) =>
        _byHost.ContainsKey(name) ? name
        : HostNames.WildcardOf(name) is { } wildcard && _byHost.ContainsKey(wildcard) ? wildcard
        : null;

    /// <summary>The routes of exactly this host.</summary>
    public IEnumerable<T> RoutesOf(string host) => _byHost.GetValueOrDefault(host, []).Select(route => route.Value);

    /// <param name="path">Decoded, and without dot segments.</param>
    public T? Find(string name, string path) =>
        FindIn(name, path) ?? (HostNames.WildcardOf(name) is { } wildcard ? FindIn(wildcard, path) : null);

    /// <summary>Whether a service could take the path for one that another route has, or none.</summary>
    public bool IsAmbiguous(string name, RequestPath path)
    {
        // Where the path decides nothing, the service may read it as it likes.
        var hasPaths = HasPaths(name) || (HostNames.WildcardOf(name) is { } wildcard && HasPaths(wildcard));
        return hasPaths && path.IsAmbiguous(reading => Find(name, reading));
    }

    private bool HasPaths(string host) => _byHost.GetValueOrDefault(host) is [{ Path.Length: > 0 }, ..];

    private T? FindIn(string host, string path)
    {
        foreach (var (prefix, value) in _byHost.GetValueOrDefault(host, []))
        {
            if (
                prefix.Length == 0
                || (
                    path.StartsWith(prefix, StringComparison.Ordinal)
                    && (path.Length == prefix.Length || path[prefix.Length] == '/')
                )
            )
                return value;
        }
        return null;
    }
}
