using Crux.Compose.Reading;
using Crux.Khan;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Translates the labels of Traefik and Caddy into <c>route</c> lines. Other labels have no effect on a container.</summary>
internal sealed class RouteTranslator(
    ComposeProject project,
    IProjectFiles files,
    IReadOnlyDictionary<string, Statement> statements,
    OuterValues outer
)
{
    private bool _hasCheckedProxies;

    public RouterOrder Order { get; } = new();

    // Also those that are skipped, or whose profiles are off.
    private IEnumerable<Node> AllServices => statements.Values.Select(it => it.Service).Concat(project.LeftOut.Values);

    private TraefikDefinitions Definitions =>
        field ??= new(
            statements,
            [.. AllServices.Where(TraefikProxy.Is).Select(service => new TraefikProxy(service, project, files))],
            project.LeftOut.Where(it => TraefikProxy.Is(it.Value)).Select(it => (it.Key, it.Value))
        );

    /// <summary>Adds the routes of one label, which can name any number of hosts and paths.</summary>
    public static void AddRoutes(List<LabelRoute> routes, IEnumerable<LabelRoute> more)
    {
        foreach (var route in more)
        {
            if (routes.Count == EntryLimits.MaxEntries)
                throw ComposeException.TooLarge(
                    route.At.Place,
                    $"A service has at most {EntryLimits.MaxEntries} routes. Remove some."
                );
            routes.Add(route);
        }
    }

    /// <summary>Stops publishing the ports whose place its routes take: 80 and 443, and those of TCP routes. The ingress has those on the nodes.</summary>
    public static void ReplaceWebPorts(Statement statement)
    {
        var lines = statement.Lines;
        var routes = lines.Select(line => Lexer.Split(line.Code)).Where(tokens => tokens[0].Is("route")).ToList();
        foreach (var port in routes.Where(tokens => tokens[1].Is("tcp")).Select(tokens => tokens[2].Text))
            ReplaceTcpPort(statement, port);
        if (routes.TrueForAll(tokens => tokens[1].Is("tcp")))
            return;
        foreach (var suffix in (string[])[" publish 443", " publish 80"])
        {
            var index = lines.FindIndex(line =>
                line.Code.StartsWith("port tcp", StringComparison.Ordinal)
                && line.Code.EndsWith(suffix, StringComparison.Ordinal)
            );
            if (index < 0)
                continue;
            var (code, _, place) = lines[index];
            // A route that names no port leads to the first, which must be the one for plain HTTP.
            var first = lines.FindIndex(line => line.Code.StartsWith("port ", StringComparison.Ordinal));
            lines.RemoveAt(index);
            lines.Insert(suffix == " publish 80" ? first : index, (code[..^suffix.Length], "", place));
            statement.Note(
                new Node(place),
                "ports",
                "The ports 80 and 443 are not published, because its route takes their place."
            );
        }
    }

    /// <summary>Those of the service and of its <c>deploy</c>.</summary>
    public static OrderedDictionary<string, Node> LabelsOf(Node service)
    {
        var labels = new OrderedDictionary<string, Node>(StringComparer.OrdinalIgnoreCase);
        foreach (
            var (key, value) in new[] { service, service["deploy"] }.SelectMany(map =>
                map?.TakeAll("labels")?.Fields ?? []
            )
        )
            labels[key] = value.IsNull ? value.With("") : value;
        return labels;
    }

    /// <summary>The name of a service's TCP port, which is declared if it has to be.</summary>
    public static string PortName(Statement statement, Node at, int number)
    {
        if (statement.Ports.TryAdd(number, $"tcp{number}"))
            statement.Add(at, $"port tcp{number} = {number}");
        return statement.Ports[number];
    }

    public void Translate(Statement statement)
    {
        foreach (var map in new[] { statement.Service, statement.Service["deploy"] })
            _ = map?["labels"]?.AsMap("labels");
        var labels = LabelsOf(statement.Service);
        var routes = labels.Keys.Any(TraefikLabels.Has) ? TraefikLabels.Read(statement, labels, Definitions) : [];
        var sites = CaddyLabels.Read(statement, labels);
        if (sites is [var site, ..])
            DemandPublicCaddy(site);
        routes.AddRange(sites);
        // A host that is served over HTTPS redirects plain HTTP there.
        var redirected = routes.Select(route => $"http://{route.Address}").ToHashSet();
        routes.RemoveAll(route => redirected.Contains(route.Address));
        Order.Add(statement, routes);
        CheckValues(statement, labels);
        if (routes.Count > 0 && !_hasCheckedProxies)
            CheckProxies(statement);
        foreach (var rivals in routes.GroupBy(route => (route.Address, route.IsHidden ? route.Port : null)))
            Add(statement, rivals.MaxBy(route => route.Priority)!);
        if (
            labels.Where(label => !TraefikLabels.Has(label.Key) && !CaddyLabels.Has(label.Key)).ToList()
            is [var first, .. var others]
        )
            statement.Note(
                first.Value,
                "labels",
                $"The label {first.Key}{(others.Count > 0 ? $" and {others.Count} more are" : " is")} ignored."
            );
    }

    private static void ReplaceTcpPort(Statement statement, string port)
    {
        var suffix = $" publish {port}";
        var index = statement.Lines.FindIndex(line =>
            line.Code.StartsWith("port tcp", StringComparison.Ordinal)
            && line.Code.EndsWith(suffix, StringComparison.Ordinal)
        );
        if (index < 0)
            return;
        var (code, _, place) = statement.Lines[index];
        statement.Lines[index] = (code[..^suffix.Length], "", place);
        statement.Note(
            new Node(place),
            "ports",
            $"The port {port} is not published, because its route takes its place."
        );
    }

    private static void Add(Statement statement, LabelRoute route)
    {
        var at = route.At;
        var hasOwnPorts = !statement.IsOnHostNetwork && statement.NetworkOwner == statement && !statement.IsJob;
        if (route.IsHidden)
        {
            // So a service is not replaced when its router is turned on or off.
            if (route.Port is { } port && hasOwnPorts)
                PortName(statement, at, port);
            return;
        }
        if (!hasOwnPorts)
            throw new ComposeException(
                at.Place,
                "route",
                "A route needs a service with a network of its own. Move the labels there."
            );
        if (route is { Port: null, Redirect: null } && statement.Ports.Count == 0)
            throw new ComposeException(
                at.Place,
                "route",
                "The labels name no port for this route. Name it there, or add it to 'expose'."
            );
        var target = route.Redirect is { } url
            ? $"redirect {KhanText.Quote(url)}{(route.IsTemporary ? " temporary" : "")}"
            : $"to {PortName(statement, at, route.Port ?? statement.Ports.Keys.Min())}";
        statement.Todo(
            at,
            "ingress",
            "Routes are served once a list of the flock has a statement such as: ingress on all"
        );
        var line = $"route {(route.IsTcp ? route.Address : KhanText.Quote(route.Address))} {target}";
        statement.AddBlock(at, route.Options.Count == 0 ? [line] : [$"{line} {{", .. route.Options, "}"]);
    }

    private void CheckValues(Statement statement, OrderedDictionary<string, Node> labels)
    {
        foreach (
            var (key, value) in labels.Where(label => label.Value.OuterParts.Count > 0 && TraefikLabels.Has(label.Key))
        )
            statement.Try(() => outer.CheckLabel(key, value));
    }

    private void DemandPublicCaddy(LabelRoute site)
    {
        var proxies = AllServices.Where(service => TraefikProxy.ToolOf(service) == "caddy-docker-proxy").ToList();
        if (proxies.Count > 0 && !proxies.Exists(TraefikProxy.HasPublicPort))
            throw new ComposeException(
                site.At.Place,
                "Caddy label",
                "Caddy publishes no port on all addresses, and a route is open to everybody who reaches an ingress node. "
                    + "If that is right, publish one so in Caddy's 'ports'. Otherwise replace the labels by a route with 'allow' in 'x-crux'."
            );
    }

    // Traefik may guard all routers at once, in a file that is not read here.
    private void CheckProxies(Statement first)
    {
        _hasCheckedProxies = true;
        foreach (var proxy in Definitions.Proxies)
        {
            foreach (var (key, value) in LabelsOf(proxy.Service).Where(label => TraefikLabels.Has(label.Key)))
            {
                if (TraefikRules.FindGuard(key) is { } name && !Definitions.IsUsed(name))
                    first.Refuse(value, "Traefik label", $"{key} {TraefikRules.Unused}");
            }
            CheckValues(
                first,
                new(
                    LabelsOf(proxy.Service)
                        .Where(it =>
                            it.Key.Split('.') is [_, _, "middlewares", var name, ..] && Definitions.IsUsed(name)
                        )
                )
            );
            if (proxy.Settings.UnreadFolder is { } folder)
                first.Todo(
                    folder,
                    "Traefik entry point",
                    "The routes follow Traefik's command, because this folder can't be read here. If it has a traefik.yml, put that into the project."
                );
        }
    }
}
