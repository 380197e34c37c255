using Crux.Compose.Reading;
using Crux.Khan;
using Crux.Khan.Syntax;

namespace Crux.Compose.Translating;

/// <summary>Translates the labels of Traefik and Caddy into <c>route</c> lines. Other labels have no effect on a container.</summary>
/// <param name="leftOut">The services that are skipped, or whose profiles are off.</param>
internal sealed class RouteTranslator(IReadOnlyDictionary<string, Statement> statements, IEnumerable<Node> leftOut)
{
    private bool _hasCheckedProxies;

    private TraefikDefinitions Definitions =>
        field ??= new(statements, [.. leftOut.Where(TraefikProxy.Is).Select(service => new TraefikProxy(service))]);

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
        var routes = TraefikLabels
            .Read(statement, labels, Definitions)
            .Concat(CaddyLabels.Read(statement, labels))
            .ToList();
        // A host that is served over HTTPS redirects plain HTTP there.
        var redirected = routes.Select(route => $"http://{route.Address}").ToHashSet();
        routes.RemoveAll(route => redirected.Contains(route.Address));
        DemandNoOverlap(routes);
        if (routes.Count > 0 && !_hasCheckedProxies)
            CheckProxies(statement);
        foreach (var route in routes.DistinctBy(route => route.Address))
            Add(statement, route);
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

    // Traefik chooses among routers by entry point and priority, and the ingress by the longest path alone.
    private static void DemandNoOverlap(List<LabelRoute> routes)
    {
        foreach (var guarded in routes.Where(route => route.HasGuards))
        {
            var isPassed = routes.Exists(other =>
                other.Address == guarded.Address
                    ? !other.Options.SequenceEqual(guarded.Options)
                    : guarded.Priority > (other.Priority ?? 0)
                        && other.Address.StartsWith($"{guarded.Address}/", StringComparison.Ordinal)
            );
            if (isPassed)
                throw new ComposeException(
                    guarded.At.Place,
                    "Traefik rule",
                    $"Another router takes requests for {guarded.Address} with other middleware, which might expose the service. "
                        + "The longest path wins here, so give each host and path one router."
                );
        }
    }

    private static void Add(Statement statement, LabelRoute route)
    {
        var at = route.At;
        if (statement.IsOnHostNetwork || statement.NetworkOwner != statement || statement.IsJob)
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
            ? $"redirect {KhanText.Quote(url)}"
            : $"to {PortName(statement, at, route.Port ?? statement.Ports.Keys.Min())}";
        statement.Todo(
            at,
            "ingress",
            "Routes are served once a list of the flock has a statement such as: ingress on all"
        );
        var line = $"route {(route.IsTcp ? route.Address : KhanText.Quote(route.Address))} {target}";
        statement.AddBlock(at, route.Options.Count == 0 ? [line] : [$"{line} {{", .. route.Options, "}"]);
    }

    // Traefik may guard all routers at once, in a file that is not read here.
    private void CheckProxies(Statement first)
    {
        _hasCheckedProxies = true;
        foreach (var proxy in Definitions.Proxies)
        {
            foreach (var (key, value) in proxy.Labels.Where(label => TraefikLabels.Has(label.Key)))
            {
                if (TraefikRules.FindGuard(key) is { } name && !Definitions.IsUsed(name))
                    first.Refuse(value, "Traefik label", $"{key} {TraefikRules.Unused}");
            }
            if (proxy.ConfigurationFile is { } file)
                first.Todo(
                    file,
                    "Traefik entry point",
                    "Traefik's own files are not read. If they put middleware on an entry point, give each of its routers the same in labels."
                );
        }
    }
}
