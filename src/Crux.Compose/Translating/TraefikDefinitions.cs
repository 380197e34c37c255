using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>The middlewares in the labels of a project. As in Traefik, any service may use those of any other.</summary>
internal sealed class TraefikDefinitions
{
    private readonly Dictionary<string, OrderedDictionary<string, Node>> _settings = new(
        StringComparer.OrdinalIgnoreCase
    );
    private readonly HashSet<string> _used = new(StringComparer.OrdinalIgnoreCase),
        _disputed = new(StringComparer.OrdinalIgnoreCase);

    /// <param name="skipped">The services of those proxies that have no statement.</param>
    public TraefikDefinitions(
        IReadOnlyDictionary<string, Statement> statements,
        IReadOnlyList<TraefikProxy> proxies,
        IEnumerable<(string Name, Node Service)> skipped
    )
    {
        Statements = statements;
        Proxies = proxies;
        Reach = new(proxies, statements.Values);
        foreach (var list in proxies.SelectMany(proxy => proxy.MiddlewareLists))
            _used.UnionWith(ItemsOf(list.Text).Select(NameOf));
        foreach (var (name, service) in statements.Values.Select(it => (it.Name, it.Service)).Concat(skipped))
        {
            var labels = RouteTranslator.LabelsOf(service);
            if (labels.GetValueOrDefault(TraefikLabels.Enable)?.Text?.ToLowerInvariant() is "false")
                continue;
            foreach (
                var (key, value) in labels.Where(it => TraefikLabels.Has(it.Key) && Reach.Reads(name, service, it.Key))
            )
                Take(key, value, labels);
        }
    }

    public TraefikReach Reach { get; }

    /// <summary>By their names in the Compose file.</summary>
    public IReadOnlyDictionary<string, Statement> Statements { get; }

    public IReadOnlyList<TraefikProxy> Proxies { get; }

    /// <summary>The items of a label that is a list.</summary>
    public static string[] ItemsOf(string? list) =>
        (list ?? "").Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);

    /// <summary>One of another provider, such as login@file, is not the one of that name in the labels.</summary>
    public static string NameOf(string item) => item.Split('@') is [var own, "docker" or "swarm"] ? own : item;

    /// <summary>Whether a router, a chain or an entry point names it.</summary>
    public bool IsUsed(string name) => _used.Contains(name);

    /// <summary>Its settings, by keys such as <c>basicauth.users</c>. Null if no service defines it, or two do so differently.</summary>
    public OrderedDictionary<string, Node>? Find(string name) =>
        _disputed.Contains(name) ? null : _settings.GetValueOrDefault(name);

    private void Take(string key, Node value, OrderedDictionary<string, Node> labels)
    {
        var parts = key.ToLowerInvariant().Split('.');
        if (
            parts is [_, "http", "middlewares", _, "chain", "middlewares"]
            || (
                parts is [_, "http", "routers", var router, "middlewares"]
                && labels.ContainsKey($"traefik.http.routers.{router}.rule")
            )
        )
            _used.UnionWith(ItemsOf(value.Text).Select(NameOf));
        if (parts is not [_, "http", "middlewares", var name, _, ..])
            return;
        var settings = _settings[name] = _settings.GetValueOrDefault(name) ?? new(StringComparer.OrdinalIgnoreCase);
        var setting = key.Split('.', 5)[4];
        if (!settings.TryAdd(setting, value) && settings[setting].Text != value.Text)
            _disputed.Add(name);
    }
}
