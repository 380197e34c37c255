namespace Crux.Compose.Translating;

/// <summary>Knows which of Traefik's labels restrict nothing. Any other is refused, because a route would be open without it.</summary>
internal static class TraefikRules
{
    public const string WriteTcpRoute =
        "Remove the router's labels, and write in 'x-crux' a line such as: route tcp 1883 to tcp1883";

    public const string Unused =
        "belongs to no router. Traefik's own configuration may put it on an entry point, and without it a route might expose the service. "
        + "Name it in the router's 'middlewares', or remove it.";

    private const string KeepProxy = "Remove the label, or keep a proxy in front of the service.";
    private const string Unknown = $"is not known to be harmless, and a route would not obey it. {KeepProxy}";

    /// <summary>The usual names for ports 80 and 443. Only Traefik's own configuration tells who can reach an entry point of another name.</summary>
    private static readonly string[] PlainEntryPoints = ["web", "http"],
        SecureEntryPoints = ["websecure", "web-secure", "https"];

    private static readonly string[] GuardKinds =
    [
        "ipallowlist",
        "ipwhitelist",
        "basicauth",
        "digestauth",
        "forwardauth",
        "plugin",
    ];

    /// <summary>Why a route can't do without this label, in sentences that follow its key; null if it can.</summary>
    /// <param name="isUsed">Whether a router has the middleware of this name, and so judges its settings.</param>
    public static string? FindRefusal(string key, string value, Predicate<string> isUsed) =>
        PartsOf(key) switch
        {
            ["enable"] or ["docker" or "swarm", "network" or "lbswarm" or "allownonrunning"] => null,
            ["http", "routers", _, .. var setting] => OfRouter(setting, value),
            ["http", "middlewares", var name, .. var setting] => isUsed(name) || IsHarmlessMiddleware(setting, value)
                ? null
                : Unused,
            ["http", "services", _, "loadbalancer", .. var setting] => OfService(setting, value),
            ["tcp", "routers", _, "rule" or "rulesyntax" or "entrypoints" or "service" or "priority"] => null,
            ["tcp", "routers", _, "tls"] when value == "false" => null,
            ["tcp", "services", _, "loadbalancer", .. var setting]
                when setting is ["server", "port"] or ["proxyprotocol", "version"] => null,
            ["tcp", ..] => $"has no counterpart in a TCP route. {WriteTcpRoute}",
            ["udp", ..] => "has no counterpart: a route leads to a port with plain HTTP. Publish the port instead.",
            _ => Unknown,
        };

    /// <summary>Whether a harmless label asks for something that a route does not do.</summary>
    public static bool IsLeftOut(string key) =>
        PartsOf(key) is ["http", "services", _, "loadbalancer", "healthcheck" or "strategy", ..];

    /// <summary>Whether a router with these entry points is open only for plain HTTP.</summary>
    public static bool IsPlain(string entryPoints) =>
        NamesIn(entryPoints).Length > 0 && !NamesIn(entryPoints).Intersect(SecureEntryPoints).Any();

    public static bool IsPlainName(string entryPoint) => PlainEntryPoints.Contains(entryPoint.ToLowerInvariant());

    /// <summary>The middleware that this label makes a guard; null if it makes none.</summary>
    public static string? FindGuard(string key) =>
        PartsOf(key) is ["http", "middlewares", var name, var kind, ..] && GuardKinds.Contains(kind) ? name : null;

    /// <summary>Whether a route can do without this setting of a middleware. The other settings of buffering are limits.</summary>
    public static bool IsHarmlessMiddleware(string[] setting, string value) =>
        setting switch
        {
            ["redirectscheme", "scheme"] => value == "https",
            ["redirectscheme", "permanent" or "port"] or ["compress" or "retry", ..] => true,
            ["buffering", "memrequestbodybytes" or "memresponsebodybytes" or "retryexpression"] => true,
            ["headers", "customrequestheaders", "x-forwarded-proto"] => true,
            _ => false,
        };

    private static string[] PartsOf(string key) => key.ToLowerInvariant().Split('.')[1..];

    private static string[] NamesIn(string list) =>
        list.ToLowerInvariant().Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    private static string? OfRouter(string[] setting, string value) =>
        setting switch
        {
            ["entrypoints"]
                when NamesIn(value) is [_, ..] names
                    && !names.Intersect([.. PlainEntryPoints, .. SecureEntryPoints]).Any() =>
                "names an entry point that may be closed to the public, and a route is open on ports 80 and 443 of every ingress node. "
                    + "If that is right, write 'websecure' or 'web'. Otherwise remove the router, and publish the port on a private address.",
            ["tls", "options"] when value != "default" =>
                $"may demand a client's certificate, and a route asks for none. {KeepProxy}",
            ["rule" or "rulesyntax" or "entrypoints" or "middlewares" or "service" or "priority" or "tls"]
            or ["observability", ..] => null,
            ["tls", "certresolver" or "options"] => null,
            ["tls", var domains, "main" or "sans"] when domains.StartsWith("domains[", StringComparison.Ordinal) =>
                null,
            _ => Unknown,
        };

    private static string? OfService(string[] setting, string value) =>
        setting switch
        {
            ["server", "scheme"] when value != "http" =>
                "has no counterpart: a route leads to a port with plain HTTP. Publish the port instead.",
            ["server", "port" or "scheme"] or ["sticky" or "healthcheck" or "strategy" or "responseforwarding", ..] =>
                null,
            ["passhostheader"] when value == "true" => null,
            _ => Unknown,
        };
}
