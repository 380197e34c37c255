namespace Crux.Compose.Translating;

/// <summary>Refuses routers among which Traefik would choose otherwise than the ingress.</summary>
/// <remarks>Traefik takes the highest priority, whichever service has it. The ingress takes the longest path.</remarks>
internal sealed class RouterOrder
{
    private readonly List<(Statement Owner, LabelRoute Route)> _all = [];

    public void Add(Statement owner, IEnumerable<LabelRoute> routes) =>
        _all.AddRange(routes.Where(route => route.Priority is not null).Select(route => (owner, route)));

    /// <summary>Call it once all services have added their routes.</summary>
    public void Check()
    {
        var byAddress = _all.ToLookup(it => it.Route.Address);
        foreach (var (owner, route) in _all)
        {
            var (rivalOwner, rival) = StartsOf(route.Address)
                .SelectMany(start => byAddress[start])
                .FirstOrDefault(it => Overrules(it.Route, route, isSameService: it.Owner == owner));
            if (rival is null)
                continue;
            owner.Refuse(
                route.At,
                "Traefik rule",
                $"Another router, for {rival.Address} of '{rivalOwner.Name}', may take the requests for {route.Address} in Traefik, so this route might expose the service. "
                    + "The longest path wins here. Give each host and path one router, and the longer path the higher priority."
            );
        }
    }

    // The host, and the host with each start of the path.
    private static IEnumerable<string> StartsOf(string address)
    {
        const int MaxPathLength = 200;
        var scheme = address.StartsWith("http://", StringComparison.Ordinal) ? "http://".Length : 0;
        var slash = address.IndexOf('/', scheme);
        var host = slash < 0 ? address.Length : slash;
        return Enumerable.Range(host, Math.Min(address.Length - host, MaxPathLength) + 1).Select(end => address[..end]);
    }

    private static bool Overrules(LabelRoute rival, LabelRoute route, bool isSameService)
    {
        var rest = route.Address[rival.Address.Length..];
        if (rest is [not '/', ..] && !rival.IsCharacterPrefix)
            return false;
        // They may be on different entry points, so no priority tells which guards hold.
        if (rest.Length == 0 && isSameService)
            return rival.HasGuards && !rival.Options.SequenceEqual(route.Options);
        var changesNothing =
            isSameService
            && (rival.Port, rival.Redirect) == (route.Port, route.Redirect)
            && !rival.Options.Except(route.Options).Any();
        return rival.Priority >= route.Priority && !changesNothing;
    }
}
