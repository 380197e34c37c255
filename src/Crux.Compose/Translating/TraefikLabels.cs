using System.Text.RegularExpressions;
using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the HTTP routers of Traefik's labels.</summary>
internal static class TraefikLabels
{
    private const string Routers = "traefik.http.routers.",
        Middlewares = "traefik.http.middlewares.",
        Services = "traefik.http.services.";

    private static readonly Regex Matcher = new(
        @"^\s*\(*\s*(Host|PathPrefix)\(([^()]*)\)\s*\)*\s*\z",
        RegexOptions.NonBacktracking
    );

    public static bool Has(string key) => key.StartsWith("traefik.", StringComparison.OrdinalIgnoreCase);

    public static List<(Node At, string Address, int? Port)> Read(
        Statement statement,
        OrderedDictionary<string, Node> labels
    )
    {
        var routes = new List<(Node, string, int?)>();
        if (labels.GetValueOrDefault("traefik.enable")?.AsFlag("traefik.enable") is false)
            return routes;
        var groups = labels.Keys.ToLookup(GroupOf, StringComparer.OrdinalIgnoreCase);
        var ports = labels
            .Where(label => label.Key.EndsWith(".loadbalancer.server.port", StringComparison.OrdinalIgnoreCase))
            .ToList();
        foreach (var (key, value) in labels.Where(label => Has(label.Key)))
        {
            if (TraefikRules.FindRefusal(key, value.Text ?? "") is { } refusal)
                statement.Refuse(value, "Traefik label", $"{key} {refusal}");
            else if (TraefikRules.IsLeftOut(key))
                statement.Note(value, "Traefik label", $"The label {key} is ignored.");
            else if (key.ToLowerInvariant().Split('.') is [_, "http", "routers", var router, "rule"])
                statement.Try(() =>
                    RouteTranslator.AddRoutes(routes, Router(statement, labels, groups, ports, router, value))
                );
        }
        return routes;
    }

    // Such as traefik.http.routers.NAME. With the keys grouped so, no router goes through all labels.
    private static string GroupOf(string key) => string.Join('.', key.Split('.', 5).Take(4));

    // Returns the keys that define a router's middlewares. Each of those is judged by itself.
    private static List<string> MiddlewaresOf(Statement statement, ILookup<string, string> groups, Node? list)
    {
        List<string> keys = [];
        foreach (
            var name in list?.AsPlain("labels")
                .Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries)
                .Distinct()
                ?? []
        )
        {
            // One of another provider, such as login@file, is not the one of that name in these labels.
            var own = name.Split('@') is [var first, "docker" or "swarm"] ? first : name;
            var prefix = $"{Middlewares}{own}.";
            var defining = groups[GroupOf(prefix)]
                .Where(key => key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase))
                .ToList();
            if (defining.Count == 0)
            {
                throw new ComposeException(
                    list!.Place,
                    "Traefik middleware",
                    $"A route has no middleware, and without {name} it might "
                        + "expose the service or change its paths. Remove it from the label, or keep a proxy in front of the service."
                );
            }
            statement.Note(list!, "Traefik middleware", $"The middleware {own} is left out.");
            keys.AddRange(defining);
        }
        return keys;
    }

    private static IEnumerable<(Node, string, int?)> Router(
        Statement statement,
        OrderedDictionary<string, Node> labels,
        ILookup<string, string> groups,
        List<KeyValuePair<string, Node>> ports,
        string name,
        Node rule
    )
    {
        var middlewares = MiddlewaresOf(statement, groups, Setting("middlewares"));
        var tlsPrefix = $"{Routers}{name}.tls";
        var hasTls =
            groups[GroupOf(tlsPrefix)].Any(key => key.StartsWith(tlsPrefix, StringComparison.OrdinalIgnoreCase))
            && Setting("tls")?.Text != "false";
        var isPlain = !hasTls && TraefikRules.IsPlain(Setting("entrypoints")?.Text ?? "");
        // Such a router lets no request through. As a route it would serve all that it matches, and without TLS.
        if (isPlain && middlewares.Exists(key => key.Contains(".redirectscheme.", StringComparison.OrdinalIgnoreCase)))
            return [];
        var scheme = isPlain ? "http://" : "";
        var service = Setting("service")?.Text?.Split('@')[0];
        var servicePrefix = service is null ? Services : $"{Services}{service}.";
        var port = ports
            .FirstOrDefault(label => label.Key.StartsWith(servicePrefix, StringComparison.OrdinalIgnoreCase))
            .Value;
        if (service is not null && port is null)
            throw new ComposeException(
                rule.Place,
                "Traefik label",
                "This router leads to a service whose port these labels don't name. Name it, or remove the router."
            );
        return AddressesOf(rule)
            .Select(address => (rule, scheme + address, port is null ? (int?)null : Units.Whole(port, "port")));

        Node? Setting(string key) => labels.GetValueOrDefault($"{Routers}{name}.{key}");
    }

    private static IEnumerable<string> AddressesOf(Node rule)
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
                    yield return host + path.TrimEnd('/');
            }
        }
    }
}
