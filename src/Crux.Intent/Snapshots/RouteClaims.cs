using Crux.Intent.Lists;
using Crux.Khan;
using Crux.Khan.Model;

namespace Crux.Intent.Snapshots;

/// <summary>Which service has which route. A route belongs to one service, and a host name to one horde.</summary>
public sealed class RouteClaims
{
    private readonly Dictionary<(string Host, string Path), string> _routes = [];

    // By host name, one service that has it; by wildcard, one service of each horde that has a name below it.
    private readonly Dictionary<string, string> _hosts = [];
    private readonly Dictionary<string, Dictionary<string, (string Host, string Service)>> _below = [];

    /// <summary>Why a list's routes or its <c>ingress</c> statement can't be applied with the other lists; null if they can.</summary>
    public static string? FindConflict(IntentSnapshot intent, AppliedList list)
    {
        if (
            list.Ingress is not null
            && intent.Lists.Values.FirstOrDefault(it => it.Name != list.Name && it.Ingress is not null) is { } other
        )
            return $"The list '{other.Name}' already has an 'ingress' statement, and a flock has one. Change it there.";
        var own = RoutesOf(list.Services).ToList();
        if (own.Count == 0)
            return null;
        var claims = new RouteClaims();
        var others = intent.Services.Where(service => service.List != list.Name).ToList();
        foreach (var (service, route) in RoutesOf(others))
            claims.Add(service.Name, route);
        var services = others.Concat(list.Services).ToLookup(service => service.Name);
        return own.Select(it =>
                FindMissingPort(it.Service, it.Route)
                ?? FindAskProblem(it.Route, services)
                ?? claims.Add(it.Service.Name, it.Route)
            )
            .FirstOrDefault(it => it is not null);
    }

    /// <summary>Says so if a change removes the <c>ingress</c> statement while services still have routes; otherwise null.</summary>
    public static string? FindLoss(IntentSnapshot before, IntentSnapshot after)
    {
        if (before.IngressList is not { } list || after.IngressList is not null)
            return null;
        var routed = RoutesOf(after.Services).Select(it => it.Service.Name).Distinct().ToList();
        var others = routed.Count > 1 ? $" and {routed.Count - 1} more" : "";
        return routed.Count == 0
            ? null
            : $"Nothing was changed. Without the 'ingress' statement of '{list.Name}', no node serves the routes of {Describe(routed[0])}{others}. "
                + "Apply the list with only that statement, or add --allow-stop.";
    }

    /// <summary>Gives a route to a service. Returns why it can't have it, or null.</summary>
    public string? Add(string service, RouteLine route)
    {
        if (_routes.TryGetValue((route.Host, route.Path), out var owner) && owner != service)
            return $"The route {route.Host}{route.Path} belongs to {Describe(owner)}. Remove it there first.";
        var horde = HordeNames.HordeOf(service);
        var wildcard = HostNames.WildcardOf(route.Host);
        var related = new[] { route.Host, wildcard }
            .OfType<string>()
            .Where(_hosts.ContainsKey)
            .Select(host => (Host: host, Service: _hosts[host]))
            .Concat(_below.GetValueOrDefault(route.Host)?.Values.AsEnumerable() ?? []);
        if (related.FirstOrDefault(it => HordeNames.HordeOf(it.Service) != horde) is ({ } host, { } other))
            return $"The route {route.Text} is refused, because {Describe(other)} has {host}, and a host name belongs to one horde. Choose another.";

        _routes[(route.Host, route.Path)] = service;
        _hosts[route.Host] = service;
        if (wildcard is not null)
            (_below[wildcard] = _below.GetValueOrDefault(wildcard) ?? [])[horde] = (route.Host, service);
        return null;
    }

    private static IEnumerable<(ListedService Service, RouteLine Route)> RoutesOf(
        IEnumerable<ListedService> services
    ) => services.SelectMany(service => service.Statement.Program.Routes.Select(route => (service, route)));

    private static string? FindMissingPort(ListedService service, RouteLine route) =>
        service is { Statement.Program.Ports.Count: 0, Artifact.SelfRegistering: false }
        && route.Options.Redirect.Length == 0
            ? $"The route {route.Text} of '{service.Name}' leads nowhere. Add a line 'port http = 80' with the program's port, and 'to http' to the route."
            : null;

    // A mistyped name would close the route.
    private static string? FindAskProblem(RouteLine route, ILookup<string, ListedService> services)
    {
        if (route.Options.Ask is not { } ask)
            return null;
        var rule = $"The route {route.Text} asks {Describe(ask.Service)}";
        if (services[ask.Service].FirstOrDefault() is not { } asked)
            return $"{rule}, which no list runs. Correct the name, or apply that service's list first.";
        var ports = asked.Statement.Program.Ports;
        if (ask.Port.Length > 0 && ports.All(port => port.Name != ask.Port))
            return $"{rule}, which has no port '{ask.Port}'. Name one of its ports after 'to'.";
        return ports.Count == 0 && !asked.Artifact.SelfRegistering
            ? $"{rule}, which has no port. Give it a line such as 'port http = 80'."
            : null;
    }

    private static string Describe(string service) =>
        HordeNames.HordeOf(service) is { Length: > 0 } horde
            ? $"'{HordeNames.LocalOf(service)}' of the horde '{horde}'"
            : $"'{service}'";
}
