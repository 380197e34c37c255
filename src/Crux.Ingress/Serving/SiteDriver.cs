using Crux.Gateway;

namespace Crux.Ingress.Serving;

/// <summary>Keeps the <see cref="Site"/> and its instances up to date with what the daemon says.</summary>
/// <remarks>One thread calls <see cref="Take"/>; any may read <see cref="Current"/>.</remarks>
internal sealed class SiteDriver(Dialer dialer, Counters counters)
{
    private Dictionary<string, BackendSet> _sets = [];
    private IngressState? _state;
    private volatile Site? _site;

    public Site Current => _site ?? throw new InvalidOperationException("The gateway has no table yet.");

    public void Take(GatewayFacts facts)
    {
        // A node that no longer serves routes has closed its ports. Its open requests end with the last table.
        if (facts.State.Ingress is { HttpPort: > 0 } state && !ReferenceEquals(state, _state))
            Replace(IngressTable.Parser.ParseFrom((_state = state).Table), facts);
        foreach (var set in _sets.Values)
            set.Update(facts);
        counters.KeepOnly(_sets.Values.SelectMany(set => set.ListCounters()));
    }

    private void Replace(IngressTable table, GatewayFacts facts)
    {
        var before = _sets;
        _sets = [];
        var routes = table.Routes.Select(route => new ServedRoute(route, SetOf(route), counters.Of(route))).ToList();
        var certificates = new ServedCertificates(table, _site?.Certificates);
        _site = new(
            table,
            new(routes.Select(it => (it.Route.Host, it.Route.Path, it))),
            new(table.Settings.Proxies),
            certificates
        );
        counters.KeepOnly(routes.Select(route => route.Counter));
        foreach (var unused in before.Values)
            unused.Update(null);

        BackendSet SetOf(TableRoute route)
        {
            var key = string.Join(' ', route.Ports.Prepend(route.Service));
            if (_sets.TryGetValue(key, out var set))
                return set;
            set = _sets[key] = before.Remove(key, out var known)
                ? known
                : new(route.Service, [.. route.Ports], dialer, counters);
            // Before any request can find it.
            set.Update(facts);
            return set;
        }
    }
}
