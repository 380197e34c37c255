using Crux.Compose.Reading;

namespace Crux.Compose.Translating;

/// <summary>Decides whether the project's Traefiks serve a router to everybody. Only then may it become a route.</summary>
internal sealed class TraefikReach(IReadOnlyList<TraefikProxy> proxies, IEnumerable<Statement> statements)
{
    private readonly bool _isEnabledByLabels = statements.Any(it => TraefikSettings.IsTrue(EnableOf(it)));

    /// <summary>Whether any of them reads this label of a service. One in another project may.</summary>
    public bool Reads(string name, Node service, string key) =>
        proxies.Count == 0 || proxies.Any(proxy => proxy.WhyIgnored(name, service, key) is null);

    /// <summary>Those that read a router's labels; null with a note if none does, and empty if the project has none.</summary>
    /// <param name="key">That of the router's rule.</param>
    /// <exception cref="ComposeException">The project does not tell.</exception>
    public List<TraefikProxy>? FindReaders(Statement statement, string key, Node rule)
    {
        if (proxies.Select(proxy => proxy.Settings.UnreadFile).OfType<Node>().FirstOrDefault() is { } file)
            throw new ComposeException(
                file.Place,
                "Traefik entry point",
                "Traefik's settings may hide services or guard its entry points, and Crux can't read them here. "
                    + "Put them into the project as traefik.yml, or into Traefik's command. If they do neither, remove this entry."
            );
        if (proxies.All(proxy => proxy.Settings.AreUnknown) && _isEnabledByLabels && EnableOf(statement) is null)
            throw new ComposeException(
                rule.Place,
                "Traefik label",
                $"Other services have {TraefikLabels.Enable}=true and this one does not, so Traefik may not have served it. "
                    + "Give it that label with true for a route, or with false for none."
            );
        var readers = proxies.Where(proxy => proxy.WhyIgnored(statement.Name, statement.Service, key) is null).ToList();
        if (readers.Count > 0 || proxies.Count == 0)
            return readers;
        Hide(statement, rule, proxies[0].WhyIgnored(statement.Name, statement.Service, key)!);
        return null;
    }

    /// <summary>The lists of middlewares that come before an HTTP router's own; null with a note if no request reaches it.</summary>
    /// <param name="named">The router's entry points.</param>
    /// <exception cref="ComposeException">Traefik serves it, but not to everybody.</exception>
    public List<Node>? FindEntry(Statement statement, string key, Node rule, string[] named)
    {
        if (FindReaders(statement, key, rule) is not { } readers)
            return null;
        if (readers.Count == 0)
            return [];
        var serving = readers
            .Select(proxy => (Proxy: proxy, EntryPoints: WithoutPlain(proxy.FindEntryPoints(named))))
            .Where(it => it.EntryPoints.Count > 0)
            .ToList();
        if (serving.Count == 0)
        {
            Hide(statement, rule, "its entry points don't exist, or only redirect");
            return null;
        }
        if (!serving.Exists(it => it.EntryPoints.Exists(it.Proxy.IsPublic)))
            throw new ComposeException(
                rule.Place,
                "Traefik entry point",
                $"Traefik does not publish the entry point {serving[0].EntryPoints[0]} on all addresses, and a route is open to everybody who reaches an ingress node. "
                    + "If that is right, publish it so in Traefik's 'ports'. Otherwise replace the labels by a route with 'allow' in 'x-crux'."
            );
        return [.. serving.SelectMany(it => it.Proxy.MiddlewaresBefore(it.EntryPoints))];
    }

    // A route over HTTPS only redirects what comes in plain HTTP.
    private static List<string> WithoutPlain(List<string> entryPoints) =>
        entryPoints.TrueForAll(TraefikRules.IsPlainName)
            ? entryPoints
            : entryPoints.FindAll(name => !TraefikRules.IsPlainName(name));

    private static Node? EnableOf(Statement statement) =>
        RouteTranslator.LabelsOf(statement.Service).GetValueOrDefault(TraefikLabels.Enable);

    private static void Hide(Statement statement, Node rule, string reason) =>
        statement.Note(
            rule,
            "Traefik label",
            $"This router gets no route. Traefik does not serve it either: {reason}."
        );
}
