using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Reads the TCP routers of Traefik's labels. <see cref="TraefikRules"/> refuses those that use TLS or middleware.</summary>
internal static class TraefikTcp
{
    private const string Services = "traefik.tcp.services.";

    /// <summary>One route for each entry point of a router.</summary>
    public static IEnumerable<LabelRoute> RoutesOf(
        string router,
        Node rule,
        OrderedDictionary<string, Node> labels,
        List<KeyValuePair<string, Node>> ports,
        List<TraefikProxy> proxies
    )
    {
        if (rule.AsPlain("labels").Trim() is not ("HostSNI(`*`)" or "HostSNI(\"*\")"))
            throw Refusal(rule, "A TCP route takes every connection to its port, so its rule must be HostSNI(`*`)");
        var service = Setting("service")?.Text?.Split('@')[0];
        var prefix = service is null ? Services : $"{Services}{service}.";
        var (key, port) = ports.Find(label => label.Key.StartsWith(prefix, StringComparison.OrdinalIgnoreCase));
        if (port is null)
            throw Refusal(rule, "These labels don't name the port of this router's service");
        var version = labels.GetValueOrDefault($"{key[..^"server.port".Length]}proxyprotocol.version");
        var route = new LabelRoute(rule, "", Units.Whole(port, "port"))
        {
            IsTcp = true,
            Options = version is null ? [] : [$"proxy protocol v{Units.Whole(version, "version")}"],
        };
        var entryPoints = TraefikDefinitions.ItemsOf(Setting("entrypoints")?.AsPlain("labels"));
        if (entryPoints.Length == 0)
            throw Refusal(rule, "This router names no entry point");
        return entryPoints.Select(name => route with { Address = $"tcp {PortOf(name)}" });

        Node? Setting(string setting) => labels.GetValueOrDefault($"traefik.tcp.routers.{router}.{setting}");

        // A route is open on every ingress node, so it can't stand for a port that Traefik keeps to one address.
        int PortOf(string name) =>
            proxies.Select(proxy => proxy.FindPublicPort(name)).FirstOrDefault(it => it > 0)
            ?? throw Refusal(
                rule,
                $"No Traefik of this project has the entry point {name}, and publishes its port on all addresses"
            );
    }

    private static ComposeException Refusal(Node at, string reason) =>
        new(at.Place, "Traefik rule", $"{reason}. {TraefikRules.WriteTcpRoute}");
}
