using Crux.Compose.Reading;
using Crux.Khan;

namespace Crux.Compose.Translating;

/// <summary>Translates the labels of Traefik and Caddy into <c>route</c> lines. Other labels have no effect on a container.</summary>
internal static class RouteTranslator
{
    /// <summary>Adds the routes of one label, which can name any number of hosts and paths.</summary>
    public static void AddRoutes(List<(Node At, string, int?)> routes, IEnumerable<(Node At, string, int?)> more)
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

    /// <summary>Stops publishing the ports 80 and 443 of a service that has a route. The ingress has those on the nodes.</summary>
    public static void ReplaceWebPorts(Statement statement)
    {
        var lines = statement.Lines;
        if (!lines.Exists(line => line.Code.StartsWith("route ", StringComparison.OrdinalIgnoreCase)))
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

    public static void Translate(Statement statement)
    {
        var labels = new OrderedDictionary<string, Node>(StringComparer.OrdinalIgnoreCase);
        foreach (
            var (key, value) in new[] { statement.Service, statement.Service["deploy"] }.SelectMany(map =>
                map?.TakeAll("labels")?.AsMap("labels") ?? []
            )
        )
            labels[key] = value.IsNull ? value.With("") : value;
        var routes = TraefikLabels.Read(statement, labels).Concat(CaddyLabels.Read(statement, labels)).ToList();
        // A host that is served over HTTPS redirects plain HTTP there.
        var redirected = routes.Select(route => $"http://{route.Address}").ToHashSet();
        routes.RemoveAll(route => redirected.Contains(route.Address));
        foreach (var (at, address, port) in routes.DistinctBy(route => route.Address))
        {
            if (statement.IsOnHostNetwork || statement.NetworkOwner != statement || statement.IsJob)
                throw new ComposeException(
                    at.Place,
                    "route",
                    "A route needs a service with a network of its own. Move the labels there."
                );
            var number = port
                ?? (
                    statement.Ports.Count > 0
                        ? statement.Ports.Keys.Min()
                        : throw new ComposeException(
                            at.Place,
                            "route",
                            "The labels name no port for this route. Name it there, or add it to 'expose'."
                        )
                );
            if (statement.Ports.TryAdd(number, $"tcp{number}"))
                statement.Add(at, $"port tcp{number} = {number}");
            statement.Todo(
                at,
                "ingress",
                "Routes are served once a list of the flock has a statement such as: ingress on all"
            );
            statement.Add(at, $"route {KhanText.Quote(address)} to {statement.Ports[number]}");
        }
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
}
