using Crux.Ingress.Certificates;
using Crux.Ingress.Serving;
using Crux.Ingress.Tables;
using Crux.Machines.Registry;
using Crux.Node.Systems;
using Crux.Picket.Proxy;

namespace Crux.Ingress.Operations;

/// <summary>What one ingress node knows of itself, its routes and their certificates.</summary>
internal sealed class NodeOverview(
    NodeContext node,
    GatewayDriver gateway,
    TableDriver tables,
    Totals totals,
    AddressStates addresses
)
{
    private const int MaxInstancesNamed = 8,
        MaxTroubles = 50;

    private readonly GatewayLinks _gateway = gateway.Links;

    public static bool Matches(string fullName, string horde, string service) =>
        (horde.Length == 0 || HordeNames.HordeOf(fullName) == horde) && (service.Length == 0 || fullName == service);

    public IngressOverview Describe(IngressRequest request)
    {
        var name = node.View.Current.Find(node.Facts.Id)?.Name ?? node.Facts.Name;
        var self = new IngressNode
        {
            Name = name,
            Address = $"{node.Facts.Address.ToIPAddress()}",
            State = "starting",
        };
        var overview = new IngressOverview { Nodes = { self } };
        if (tables.Table is not { } table)
            return overview;
        (self.HttpPort, self.HttpsPort) = (table.Settings.HttpPort, table.Settings.HttpsPort);
        self.State =
            !_gateway.IsConnected ? "starting"
            : _gateway.IsStalled ? "stalled"
            : _gateway.Listening.IngressProblems.Count > 0 ? "failing"
            : !_gateway.Listening.IngressPorts.SequenceEqual([self.HttpPort, self.HttpsPort]) ? "starting"
            : table.Draining ? "draining"
            : "serving";
        self.TcpPorts.AddRange(_gateway.IsConnected ? _gateway.Listening.TcpPorts : []);
        self.Revision = tables.ServedRevision;
        addresses.Describe(table, name, overview);
        var certificates = StatesOf(table);
        var routes = table.Routes.Where(route => Matches(route.Service, request.Horde, request.Service)).ToList();
        var secure = routes.Where(route => !route.Plain).DistinctBy(route => route.Host).ToList();
        var undelivered = routes
            .GroupBy(route => route.Service)
            .Select(own => About(own.Key, own.Select(FindTrouble).FirstOrDefault(it => it is not null)));
        var troubles = ListOwnTroubles(name, secure.Exists(route => certificates.Of(route.Host).Ordering))
            .Concat(secure.Select(route => About(route.Service, certificates.FindTrouble(route.Host))))
            .Concat(
                routes.Select(route => About(route.Service, RouteTroubles.Find(route, name, tables.PasswordProblem)))
            )
            .Concat(undelivered);
        overview.Troubles.AddRange(troubles.OfType<IngressTrouble>().Take(MaxTroubles));
        if (request.OnlyTroubles)
            return overview;
        overview.Routes.AddRange(routes.Select(route => Describe(route, certificates)));
        if (request is { Horde: "", Service: "" })
            overview.Certificates.AddRange(
                table.Certificates.Where(CertificateChoice.IsGiven).Select(it => CertificateStates.Describe(it.Stored))
            );
        return overview;
    }

    public CertificateStates StatesOf(IngressTable table)
    {
        var now = node.Clock.Time.GetUtcNow();
        return new(
            table,
            tables.Intent?.Records,
            record => OrderDriver.IsOrdering(record, node.View.Current, now.ToUnixTimeMilliseconds()),
            now
        );
    }

    private static IngressTrouble? About(string service, IngressTrouble? trouble) =>
        trouble is null ? null : new(trouble) { Service = service };

    private static string NameOf(ServiceEntry entry) =>
        $"{(Staging.Of(entry)?.Id is { } id && id.LastIndexOf('.') is > 0 and var dot ? id[..dot] : entry.Instance.ToString())} on {entry.NodeName}";

    private IEnumerable<IngressTrouble> ListOwnTroubles(string name, bool isOrdering)
    {
        const string PortAdvice =
            "Stop what has the port, or choose others in the 'ingress' statement: port http = 8080";
        foreach (var problem in _gateway.IsConnected ? _gateway.Listening.IngressProblems : [])
            yield return new()
            {
                Code = "ingress-port",
                Text = $"The ingress on {name} can't listen. {problem}",
                Advice = PortAdvice,
            };
        if (_gateway.IsStalled)
            yield return new()
            {
                Code = "ingress-stalled",
                Text = $"The gateway on {name} does not answer, so its routes fail.",
                Advice = "The launcher replaces it if that lasts for 15 seconds.",
            };
        if (tables.DiskProblem is { } disk)
            yield return new()
            {
                Code = "ingress-disk",
                Text = $"{name} can't keep its routes for a reboot: {disk}",
                Advice = "Free some space there.",
            };
        foreach (var problem in _gateway.IsConnected ? _gateway.Listening.TcpProblems : [])
            yield return new()
            {
                Code = "ingress-tcp",
                Text = $"A TCP route is not served on {name}. {problem}",
                Advice = "Stop what has the port, or give the route another.",
            };
        if (tables.KeyProblem is { } keys)
            yield return new()
            {
                Code = "ingress-keys",
                Text = $"{name} lacks the key of a certificate, and serves the earlier one.",
                Advice = keys,
            };
        if (isOrdering && !Lego.IsInstalled)
            yield return new()
            {
                Code = "ingress-lego",
                Text = $"{name} can't order certificates.",
                Advice = "Run 'apt-get install lego' there.",
            };
    }

    private IngressTrouble? FindTrouble(TableRoute route)
    {
        var name = RouteCounter.NameOf(route);
        var now = node.Clock.Now();
        if (totals.FindProblem(name, now) is { } problem)
            return new()
            {
                Code = "ingress-route",
                Text = $"The last request for {route.Host}{route.Path} was not delivered. {problem}",
            };
        return totals.HasManyErrors(name, now)
            ? new()
            {
                Code = "ingress-errors",
                Text = $"Most requests for {route.Host}{route.Path} get a server error (5xx).",
                Advice = $"See 'crux logs {route.Service}'.",
            }
            : null;
    }

    private RouteState Describe(TableRoute route, CertificateStates certificates)
    {
        var offered = node.Reeve.TryFind(Selector.Parse(route.Service), out var answer) ? answer.Ranked.Offered : [];
        var counted = totals.Of(RouteCounter.NameOf(route));
        return new RouteState
        {
            Host = route.Host,
            Path = route.Path,
            Plain = route.Plain,
            Service = route.Service,
            TcpPort = route.TcpPort,
            Redirect = route.Options?.Redirect ?? "",
            Options = { TableRoutes.NameOptions(route) },
            Serving = offered.Length,
            Asleep =
                offered.Length == 0
                && tables.Intent?.Catalog.Intent.Counts.GetValueOrDefault(route.Service) is { Count: 0 },
            Instances =
            {
                offered.Select(offer => NameOf(offer.Entry)).Order(StringComparer.Ordinal).Take(MaxInstancesNamed),
            },
            Certificate = route.Plain ? null : certificates.Of(route.Host),
            Requests = counted?.Statuses.Sum() ?? 0,
            Errors = counted?.Statuses[RouteCounter.StatusClasses - 1] ?? 0,
            Latencies = { counted?.Latencies ?? [] },
        };
    }
}
