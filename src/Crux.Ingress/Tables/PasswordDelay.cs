namespace Crux.Ingress.Tables;

/// <summary>Holds a new table back while it would close a route only because its changed password is still being fetched. It does no IO.</summary>
internal sealed class PasswordDelay
{
    /// <summary>After that the route closes, because the change may be meant to lock somebody out.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    private Instant? _since,
        _lackingSince;

    /// <summary>Whether a password that the table lacks may still come. One that never does must not keep every apply waiting.</summary>
    public bool Expects(IngressTable table, Instant now)
    {
        _lackingSince = table.Routes.Any(Lacks) ? _lackingSince ?? now : null;
        return _lackingSince is { } since && now - since < Limit;
    }

    public bool Holds(IngressTable next, IngressTable? served, Instant now)
    {
        var lacking = next.Routes.Where(Lacks).Select(route => (route.Host, route.Path)).ToHashSet();
        var wouldClose = (served?.Routes ?? []).Any(route =>
            route.Options?.Guards?.Password is { HasUsers: true } && lacking.Contains((route.Host, route.Path))
        );
        _since = wouldClose ? _since ?? now : null;
        return _since is { } since && now - since < Limit;
    }

    private static bool Lacks(TableRoute route) =>
        route.Options?.Guards?.Password is { HasUsers: false, Reference.Length: > 0 };
}
