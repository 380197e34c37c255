using Crux.Gateway;
using Crux.Ingress.Serving;
using Crux.Intent.Lists;
using Crux.Khan.Model;

namespace Crux.Ingress.Tables;

/// <summary>Maps a <c>route</c> line to the table's form, and reads that form. It does no IO.</summary>
internal static class TableRoutes
{
    /// <summary>No port has this name. A gateway that ignores the options finds no instance, and so lets nobody past a guard.</summary>
    private const string ClosedPort = "(this route needs release 0.4)";

    /// <param name="ports">As in <see cref="TableRoute.Ports"/>.</param>
    /// <param name="guards">They take the place of the line's own.</param>
    public static TableRoute Of(ListedService service, RouteLine line, IEnumerable<string> ports, TableGuards? guards)
    {
        var route = new TableRoute
        {
            Host = line.Host,
            Path = line.Path,
            Plain = line.IsPlain,
            Service = service.Name,
            List = service.List,
            TcpPort = line.TcpPort,
        };
        var options = OptionsOf(line.Options, guards);
        if (options.CalculateSize() == 0 && line.TcpPort == 0)
        {
            route.Ports.AddRange(ports);
            return route;
        }
        options.Ports.AddRange(ports);
        route.Options = options;
        route.Ports.Add(ClosedPort);
        return route;
    }

    /// <summary>Null if the line has none. A password has no reference yet.</summary>
    public static TableGuards? GuardsOf(RouteOptions options) =>
        !options.HasGuards
            ? null
            : new()
            {
                Allowed = { options.Allowed },
                CoversPrefix = options.GuardsPrefix,
                PerSecond = options.Limit?.PerSecond ?? 0,
                Burst = options.Limit?.Burst ?? 0,
                Password = options.PasswordSecret.Length > 0 ? new() : null,
                Ask = options.Ask is not { } ask
                    ? null
                    : new()
                    {
                        Service = ask.Service,
                        Port = ask.Port,
                        Target = ask.Target,
                        Copied = { ask.Copied },
                    },
            };

    public static IReadOnlyList<string> PortsOf(TableRoute route) => route.Options?.Ports ?? route.Ports;

    /// <summary>The services that the gateway calls for these routes.</summary>
    public static IEnumerable<HostUse> UsesOf(IEnumerable<TableRoute> routes) =>
        routes
            .SelectMany(route => new[] { route.Service, route.Options?.Guards?.Ask?.Service })
            .OfType<string>()
            .Distinct()
            .Select(BackendSet.UseOf);

    /// <summary>The first word of each option that a route has.</summary>
    public static IEnumerable<string> NameOptions(TableRoute route)
    {
        var options = route.Options ?? new();
        var guards = options.Guards ?? new();
        (string Name, bool IsSet)[] all =
        [
            ("allow", guards.Allowed.Count > 0),
            ("limit", guards.PerSecond > 0),
            ("password", guards.Password is not null),
            ("ask", guards.Ask is not null),
            ("header", options.RequestHeaders.Count + options.ResponseHeaders.Count > 0),
            ("strip", options.Strips),
            ("sticky", options.StickyCookie.Length > 0),
            ("compress", options.Compresses),
            ("max-body", options.MaxBodyBytes > 0),
            ("proxy", options.ProxyVersion > 0),
        ];
        return all.Where(option => option.IsSet).Select(option => option.Name);
    }

    private static TableOptions OptionsOf(RouteOptions options, TableGuards? guards)
    {
        var headers = options.Headers.ToLookup(
            it => it.IsOfRequest,
            it => new TableHeader { Name = it.Name, Value = it.Value }
        );
        return new()
        {
            Guards = guards,
            Redirect = options.Redirect,
            Temporary = options.IsTemporary,
            Strips = options.Strips,
            RequestHeaders = { headers[true] },
            ResponseHeaders = { headers[false] },
            StickyCookie = options.StickyCookie,
            Compresses = options.Compresses,
            MaxBodyBytes = options.MaxBodyBytes,
            ProxyVersion = options.ProxyVersion,
        };
    }
}
