using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the HTTP routers of Traefik's labels.</summary>
internal static class TraefikLabels
{
    public const string Enable = "traefik.enable";

    private const string Routers = "traefik.http.routers.",
        Services = "traefik.http.services.";

    private static readonly Regex Matcher = new(
        @"^\s*\(*\s*(Host|PathPrefix)\(([^()]*)\)\s*\)*\s*\z",
        RegexOptions.NonBacktracking
    );

    public static bool Has(string key) => key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase);

    public static List<LabelRoute> Read(
        Statement statement,
        OrderedDictionary<string, Node> labels,
        TraefikDefinitions definitions
    )
    {
        var routes = new List<LabelRoute>();
        if (labels.GetValueOrDefault(Enable)?.AsFlag(Enable) is false)
            return routes;
        var groups = labels.Keys.ToLookup(GroupOf, StringComparer.OrdinalIgnoreCase);
        var ports = labels
            .Where(label => label.Key.EndsWith(".loadbalancer.server.port", StringComparison.OrdinalIgnoreCase))
            .ToList();
        var secrets = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);
        foreach (var (key, value) in labels.Where(label => Has(label.Key)))
        {
            var isRead = definitions.Reach.Reads(statement.Name, statement.Service, key);
            if (isRead && TraefikRules.FindRefusal(key, value.Text ?? "", definitions.IsUsed) is { } refusal)
                statement.Refuse(value, "Traefik label", $"{key} {refusal}");
            else if (TraefikRules.IsLeftOut(key))
                statement.Note(value, "Traefik label", $"The label {key} is ignored.");
            else if (key.ToLowerInvariant().Split('.') is [_, "http", "routers", var router, "rule"])
                statement.Try(() =>
                {
                    var entryPoints = TraefikDefinitions.ItemsOf(
                        labels.GetValueOrDefault($"{Routers}{router}.entrypoints")?.Text
                    );
                    var before = definitions.Reach.FindEntry(statement, key, value, entryPoints);
                    var middlewares = new TraefikMiddlewares(statement, definitions, secrets);
                    before?.ForEach(middlewares.TakeAll);
                    RouteTranslator.AddRoutes(
                        routes,
                        before is null
                            ? [Hidden(Routers, Services, router, value)]
                            : Router(middlewares, labels, groups, ports, router, value)
                    );
                });
            else if (key.ToLowerInvariant().Split('.') is [_, "tcp", "routers", var tcp, "rule"])
                statement.Try(() =>
                    RouteTranslator.AddRoutes(
                        routes,
                        definitions.Reach.FindReaders(statement, key, value) is { } readers
                            ? TraefikTcp.RoutesOf(tcp, value, labels, ports, readers)
                            : [Hidden("traefik.tcp.routers.", "traefik.tcp.services.", tcp, value)]
                    )
                );
        }
        return routes;

        LabelRoute Hidden(string routers, string services, string router, Node rule)
        {
            var port = FindPort(ports, services, labels.GetValueOrDefault($"{routers}{router}.service"));
            return new(rule, "", port is null ? null : Units.Whole(port, "port")) { IsHidden = true };
        }
    }

    private static Node? FindPort(List<KeyValuePair<string, Node>> ports, string services, Node? service)
    {
        var prefix = service?.Text is { } name ? $"{services}{name.Split('@')[0]}." : services;
        return ports.Find(label => label.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase)).Value;
    }

    // Such as traefik.http.routers.NAME. With the keys grouped so, no router goes through all labels.
    private static string GroupOf(string key) => string.Join('.', key.Split('.', 5).Take(4));

    // Null unless the service's labels ask for it.
    private static string? StickyOf(OrderedDictionary<string, Node> labels, IEnumerable<string> keys)
    {
        var own = keys.Where(key => key.Contains(".loadbalancer.sticky", StringComparison.OrdinalIgnoreCase)).ToList();
        if (own.Count == 0 || (own is [var only] && labels[only].Text == "false"))
            return null;
        var name = own.Find(key => key.EndsWith(".cookie.name", StringComparison.OrdinalIgnoreCase));
        return name is null ? "sticky" : $"sticky {labels[name].AsString(name)}";
    }

    private static IEnumerable<LabelRoute> Router(
        TraefikMiddlewares middlewares,
        OrderedDictionary<string, Node> labels,
        ILookup<string, string> groups,
        List<KeyValuePair<string, Node>> ports,
        string name,
        Node rule
    )
    {
        var tlsPrefix = $"{Routers}{name}.tls";
        var hasTls =
            groups[GroupOf(tlsPrefix)].Any(key => key.StartsWith(tlsPrefix, StringComparison.OrdinalIgnoreCase))
            && Setting("tls")?.Text != "false";
        var isPlain = !hasTls && TraefikRules.IsPlain(Setting("entrypoints")?.Text ?? "");
        middlewares.TakeAll(Setting("middlewares"));
        // Such a router lets no request through. As a route it would serve all that it matches, and without TLS.
        if (isPlain && middlewares.RedirectsScheme)
            return [];
        var scheme = isPlain ? "http://" : "";
        var service = Setting("service")?.Text?.Split('@')[0];
        var port = FindPort(ports, Services, Setting("service"));
        if (service is not null && port is null)
            throw new ComposeException(
                rule.Place,
                "Traefik label",
                "This router leads to a service whose port these labels don't name. Name it, or remove the router."
            );
        var serviceKeys = service is null
            ? groups
                .Where(group => group.Key.StartsWith(Services, StringComparison.OrdinalIgnoreCase))
                .SelectMany(group => group)
            : groups[$"{Services}{service}"];
        var sticky = StickyOf(labels, serviceKeys);
        var route = new LabelRoute(rule, "", port is null ? null : Units.Whole(port, "port"))
        {
            // Without a priority, Traefik prefers the longer rule.
            Priority =
                long.TryParse(Setting("priority")?.Text, out var priority) && priority != 0
                    ? priority
                    : rule.Text!.Length,
        };
        return AddressesOf(rule)
            .Select(it =>
                route with
                {
                    Address = scheme + it.Host.ToLowerInvariant() + it.Path.TrimEnd('/'),
                    IsCharacterPrefix = it.Path is [.., not '/'],
                }
            )
            .Select(it => middlewares.ApplyTo(it, sticky));

        Node? Setting(string key) => labels.GetValueOrDefault($"{Routers}{name}.{key}");
    }

    private static IEnumerable<(string Host, string Path)> AddressesOf(Node rule)
    {
        var text = rule.AsPlain("labels");
        // Brackets around alternatives would let one path hold for several of them.
        var isGrouped =
            text.Contains("||", StringComparison.Ordinal)
            && text.Contains("&&", StringComparison.Ordinal)
            && text.Split("||").Any(part => part.Count(c => c == '(') != part.Count(c => c == ')'));
        foreach (var alternative in text.Split("||"))
        {
            var matchers = alternative.Split("&&").Select(part => Matcher.Match(part)).ToList();
            var values = matchers.ToLookup(
                match => match.Groups[1].Value,
                match => match.Groups[2].Value.Split(',').Select(it => it.Trim(' ', '`', '"'))
            );
            if (
                isGrouped
                || !matchers.TrueForAll(match => match.Success)
                || values["Host"].Count() != 1
                || values["PathPrefix"].Count() > 1
            )
                throw new ComposeException(
                    rule.Place,
                    "Traefik rule",
                    "A route knows a host and a path prefix. Write: Host(`NAME`) && PathPrefix(`/PATH`)"
                );
            foreach (var host in values["Host"].Single())
            {
                foreach (var path in values["PathPrefix"].SingleOrDefault() ?? [""])
                    yield return (host, path);
            }
        }
    }
}
