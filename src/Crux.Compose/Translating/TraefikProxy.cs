using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Traefik's own service. It decides whose labels count, and its entry points decide who reaches them.</summary>
internal sealed class TraefikProxy(Node service, ComposeProject project, IProjectFiles files)
{
    /// <summary>That of the dashboard. A router gets it only by naming it.</summary>
    private const string OwnEntryPoint = "traefik";

    public Node Service => service;

    public TraefikSettings Settings { get; } = new(service, project, files);

    /// <summary>The lists of middlewares that its entry points have.</summary>
    public IEnumerable<Node> MiddlewareLists => EntryPoints.Select(MiddlewaresOf).OfType<Node>();

    private List<string> EntryPoints =>
        field ??= [.. Settings.NamesBelow("entrypoints").Where(name => name != OwnEntryPoint).DefaultIfEmpty("http")];

    public static bool Is(Node service) => ToolOf(service) == "traefik";

    /// <summary>The name of a service's image, without its registry and its tag.</summary>
    public static string? ToolOf(Node service) => service["image"]?.Text?.Split('@')[0].Split('/')[^1].Split(':')[0];

    /// <summary>Whether a service has any port on all addresses of its machine.</summary>
    public static bool HasPublicPort(Node service) =>
        service["network_mode"]?.Text == "host" || service["ports"]?.Items?.Exists(IsOnAllAddresses) is true;

    /// <summary>Why it does not read this label of a service, as a clause; null if it does.</summary>
    /// <param name="name">That of the service.</param>
    public string? WhyIgnored(string name, Node other, string key)
    {
        if (Settings.AreUnknown)
            return null;
        var isSwarmMode = TraefikSettings.IsTrue(Settings["providers.docker.swarmmode"]);
        (string Section, Node? Labels)[] providers =
        [
            ("providers.docker", isSwarmMode ? other["deploy"]?["labels"] : other["labels"]),
            ("providers.swarm", other["deploy"]?["labels"]),
        ];
        var reasons = providers
            .Where(it => Settings.Has(it.Section) && it.Labels?.Fields?.ContainsKey(key) is true)
            .Select(it => WhyIgnored(it.Section, name, it.Labels!))
            .ToList();
        if (reasons.Count == 0)
            return "it has no provider that reads these labels";
        return reasons.Contains(null) ? null : reasons[0];
    }

    /// <summary>The entry points at which it passes a router's requests on.</summary>
    /// <param name="named">The router's own. Without any, it has the default ones.</param>
    public List<string> FindEntryPoints(string[] named)
    {
        if (Settings.AreUnknown)
            return named.Length > 0 ? [.. named] : EntryPoints;
        var marked = EntryPoints.FindAll(name => TraefikSettings.IsTrue(Settings[$"entrypoints.{name}.asdefault"]));
        var chosen = marked.Count > 0 ? marked : EntryPoints;
        if (named.Length > 0)
            chosen = [.. EntryPoints.Intersect(named, StringComparer.OrdinalIgnoreCase)];
        return chosen.FindAll(name => Settings[$"entrypoints.{name}.http.redirections.entrypoint.to"] is null);
    }

    /// <summary>Whether an entry point is open on all addresses of the machine, as a route is.</summary>
    public bool IsPublic(string entryPoint) =>
        Settings.AreUnknown ? HasPublicPort(service) : FindPublicPort(entryPoint) is not null;

    /// <summary>The lists of middlewares that a request passes before those of its router.</summary>
    /// <param name="entryPoints">From <see cref="FindEntryPoints"/>.</param>
    /// <exception cref="ComposeException">One of them may demand a client's certificate.</exception>
    public IEnumerable<Node> MiddlewaresBefore(List<string> entryPoints)
    {
        foreach (var name in entryPoints)
        {
            if (Settings[$"entrypoints.{name}.http.tls.options"] is { Text: not "default" } options)
                throw new ComposeException(
                    options.Place,
                    "Traefik entry point",
                    $"The entry point {name} may demand a client's certificate, and a route asks for none. "
                        + "Remove its TLS options, or keep a proxy in front of the service."
                );
        }
        return entryPoints.Select(MiddlewaresOf).OfType<Node>();
    }

    /// <summary>The port at which an entry point is open on all addresses of the machine; null if there is none, and 0 if Docker chooses it.</summary>
    public int? FindPublicPort(string entryPoint)
    {
        var isImplied = entryPoint == "http" && !Settings.NamesBelow("entrypoints").Contains(entryPoint);
        var address = Settings[$"entrypoints.{entryPoint}.address"]?.Text ?? (isImplied ? ":80" : "");
        var parts = address
            .Replace("/tcp", "", StringComparison.Ordinal)
            .Replace("[::]", "", StringComparison.Ordinal)
            .Split(':');
        if (parts is not ["" or "0.0.0.0", var inside])
            return null;
        if (service["network_mode"]?.Text == "host")
            return PortForms.Range(inside)?.First;
        var port = service["ports"]?.Items?.Find(port => port["target"]?.Text == inside && IsOnAllAddresses(port));
        return port is null ? null : PortForms.Range(port["published"]?.Text ?? "")?.First ?? 0;
    }

    private static bool IsOnAllAddresses(Node port) =>
        port["protocol"]?.Text == "tcp" && port["host_ip"]?.Text is null or "" or "0.0.0.0" or "::";

    private string? WhyIgnored(string provider, string name, Node labels)
    {
        var enable = labels
            .Fields!.FirstOrDefault(it => it.Key.Equals(TraefikLabels.Enable, StringComparison.OrdinalIgnoreCase))
            .Value;
        var setting = enable ?? Settings[$"{provider}.exposedbydefault"];
        if (setting is not null && !TraefikSettings.IsTrue(setting))
            return $"the service lacks {TraefikLabels.Enable}=true";
        return Settings[$"{provider}.constraints"] is { } rule && !new TraefikConstraint(rule, Label).Holds()
            ? "the service does not meet its constraints"
            : null;

        string? Label(string key) =>
            key switch
            {
                "com.docker.compose.project" or "com.docker.stack.namespace" => project.Name,
                "com.docker.compose.service" => name,
                _ => labels[key]?.Text,
            };
    }

    private Node? MiddlewaresOf(string entryPoint) => Settings[$"entrypoints.{entryPoint}.http.middlewares"];
}
