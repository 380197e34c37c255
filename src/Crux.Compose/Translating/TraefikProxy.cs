using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Traefik's own service, which the project leaves out. Its labels and its entry points still shape the routes of the others.</summary>
internal sealed class TraefikProxy
{
    private const string Prefix = "entrypoints.";

    // By keys such as "web.address".
    private readonly Dictionary<string, Node> _settings = new(StringComparer.OrdinalIgnoreCase);
    private readonly Node _service;

    public TraefikProxy(Node service)
    {
        _service = service;
        foreach (var (name, value) in service["environment"]?.Fields ?? [])
        {
            if (name.Split('_', 2) is ["TRAEFIK", var rest])
                Take(rest.Replace('_', '.'), value);
        }
        var words = service["command"]?.Items ?? [];
        for (var place = 0; place < words.Count; place++)
        {
            if (words[place].Text is not ['-', '-', .. var flag])
                continue;
            var parts = flag.Split('=', 2);
            Take(parts[0], parts is [_, var text] ? words[place].With(text) : words.ElementAtOrDefault(place + 1));
        }
    }

    public OrderedDictionary<string, Node> Labels => RouteTranslator.LabelsOf(_service);

    /// <summary>The lists of middlewares that its entry points have.</summary>
    public IEnumerable<Node> MiddlewareLists => Names.Select(MiddlewaresOf).OfType<Node>();

    /// <summary>The mount of a file that may have further settings; null if it has none.</summary>
    public Node? ConfigurationFile =>
        _service["volumes"]
            ?.Items?.Find(volume =>
                volume["target"]?.Text?.TrimEnd('/').Split('/')
                    is [.., "traefik.yml" or "traefik.yaml" or "traefik.toml"]
                        or ["", "etc", "traefik"]
            );

    private IEnumerable<string> Names => _settings.Keys.Select(key => key.Split('.')[0].ToLowerInvariant()).Distinct();

    public static bool Is(Node service) =>
        service["image"]?.Text?.Split('@')[0].Split('/')[^1].Split(':')[0] == "traefik";

    /// <summary>The lists of middlewares that a request passes before those of its router.</summary>
    /// <param name="entryPoints">The router's. Without any, it has all.</param>
    /// <exception cref="ComposeException">One of them may demand a client's certificate.</exception>
    public IEnumerable<Node> MiddlewaresBefore(string[] entryPoints, bool isPlain)
    {
        // A route over HTTPS only redirects what comes in plain HTTP.
        var names = (entryPoints.Length > 0 ? entryPoints : Names)
            .Where(name => isPlain || !TraefikRules.IsPlainName(name))
            .ToList();
        foreach (var name in names)
        {
            if (_settings.GetValueOrDefault($"{name}.http.tls.options") is { Text: not "default" } options)
                throw new ComposeException(
                    options.Place,
                    "Traefik entry point",
                    $"The entry point {name} may demand a client's certificate, and a route asks for none. "
                        + "Remove its TLS options, or keep a proxy in front of the service."
                );
        }
        return names.Select(MiddlewaresOf).OfType<Node>();
    }

    /// <summary>The port at which an entry point is open on all addresses of the machine; null if there is none.</summary>
    public int? FindPublicPort(string entryPoint)
    {
        var address = _settings.GetValueOrDefault($"{entryPoint}.address")?.Text;
        if (address?.Replace("/tcp", "", StringComparison.Ordinal).Split(':') is not ["" or "0.0.0.0", var inside])
            return null;
        var outside =
            _service["network_mode"]?.Text == "host"
                ? inside
                : _service["ports"]?.Items?.Find(IsPublic)?["published"]?.Text;
        return PortForms.Range(outside ?? "") is (> 0 and var port, 1) ? port : null;

        bool IsPublic(Node port) =>
            port["target"]?.Text == inside
            && port["protocol"]?.Text == "tcp"
            && port["host_ip"]?.Text is null or "0.0.0.0" or "::";
    }

    private Node? MiddlewaresOf(string entryPoint) => _settings.GetValueOrDefault($"{entryPoint}.http.middlewares");

    private void Take(string key, Node? value)
    {
        if (value is { Text: not null } && key.StartsWith(Prefix, StringComparison.OrdinalIgnoreCase))
            _settings[key[Prefix.Length..]] = value;
    }
}
