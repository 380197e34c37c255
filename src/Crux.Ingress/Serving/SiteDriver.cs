using Crux.Gateway;
using Crux.Ingress.Policies;
using Crux.Ingress.Tables;

namespace Crux.Ingress.Serving;

/// <summary>Keeps the <see cref="Site"/> and its instances up to date with what the daemon says.</summary>
/// <remarks>One thread at a time calls <see cref="Take"/>; any may read <see cref="Current"/>.</remarks>
internal sealed class SiteDriver(Dialer dialer, Counters counters, Action reportNow)
{
    private Dictionary<string, BackendSet> _sets = [];
    private Dictionary<string, Guards> _guards = [];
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
        var routes = table.Routes.Select(Serve).ToList();
        _guards = routes
            .Where(it => it.Guards is not null)
            .ToDictionary(it => RouteCounter.NameOf(it.Route), it => it.Guards!);
        var ofHttp = RoutePolicies.AddTo(routes.FindAll(it => it.Route.TcpPort == 0));
        var certificates = new ServedCertificates(table, _site?.Certificates);
        _site = new(
            table,
            new(ofHttp.Select(it => (it.Route.Host, it.Route.Path, it))),
            new(table.Settings.Proxies),
            certificates
        )
        {
            TcpRoutes = routes.Where(it => it.Route.TcpPort > 0).ToDictionary(it => it.Route.TcpPort),
            Measured = [.. _sets.Values.Where(set => set.Demand.Rule is not null)],
        };
        counters.KeepOnly(routes.Select(route => route.Counter));
        foreach (var unused in before.Values)
            unused.Update(null);

        ServedRoute Serve(TableRoute route) =>
            new(route, SetOf(route.Service, TableRoutes.PortsOf(route)), counters.Of(route), GuardsOf(route));

        Guards? GuardsOf(TableRoute route)
        {
            if (route.Options?.Guards is not { } settings)
                return null;
            var asked = settings.Ask is { } ask ? SetOf(ask.Service, [ask.Port]) : null;
            var known = _guards.GetValueOrDefault(RouteCounter.NameOf(route));
            return settings.Equals(known?.Settings) ? known : new(settings, asked);
        }

        BackendSet SetOf(string service, IReadOnlyList<string> ports)
        {
            var key = string.Join(' ', ports.Prepend(service));
            if (_sets.TryGetValue(key, out var set))
                return set;
            set = _sets[key] = before.Remove(key, out var known)
                ? known
                : new(service, [.. ports], dialer, counters, new(reportNow));
            // Before any request can find it.
            set.Update(facts);
            set.Demand.Rule = table.Loads.GetValueOrDefault(service);
            return set;
        }
    }
}
