using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Model;
using Crux.Khan.Planning;

namespace Crux.Scheduling.Changes;

/// <summary>What goes down with a service that has no instance left, and what a loss means for the ingress.</summary>
/// <param name="nodes">Those that are connected.</param>
internal sealed class LossEffects(Situation situation, IReadOnlyList<PlanNode> nodes)
{
    private readonly Dictionary<string, ListedService> _services = situation.Catalog.Effective.ToDictionary(it =>
        it.Name
    );

    private IngressSettings? Ingress => situation.Intent.IngressList?.Ingress;

    /// <summary>None while no service has a route.</summary>
    private HashSet<NodeId> IngressNodes =>
        field ??=
            Ingress is { } ingress && _services.Values.Any(it => it.Statement.Program.Routes.Count > 0)
                ? [.. nodes.Where(ingress.Includes).Select(node => node.Id)]
                : [];

    /// <summary>By service, those that need it.</summary>
    private ILookup<string, ListedService> Dependents =>
        field ??= _services
            .Values.SelectMany(NeedsOf, (service, need) => (Service: service, Need: need))
            .ToLookup(it => it.Need, it => it.Service);

    /// <summary>What the answer takes for granted, in sentences.</summary>
    public IEnumerable<string> Assumptions =>
        Ingress is { Addresses.Count: 0, Proxies.Count: > 0 } && IngressNodes.Count > 1
            ?
            [
                "This assumes that the load balancer in 'proxy' avoids a lost ingress node, and does not run on one of the nodes.",
            ]
            : [];

    /// <summary>Why a plan has no instance, as a clause.</summary>
    public static string ReasonOf(ServicePlan plan)
    {
        var rules = plan.Rules.Where(it => it.Removed > 0 && it.Rule != ServicePlan.DrainingRule);
        return string.Join(
            "; ",
            rules
                .Select(it => it.Rule.Replace(", which is away", "", StringComparison.Ordinal).TrimEnd('.'))
                .DefaultIfEmpty("no other node is left")
        );
    }

    /// <summary>The ports that clients know by the address of the one node on which a service runs.</summary>
    public static IEnumerable<LostPart> OfPorts(ListedService service) =>
        from port in service.Statement.Program.Network.Ports
        where port.Published > 0 && !port.Address.StartsWith("127.", StringComparison.Ordinal) && port.Address != "::1"
        select Of(
            "port",
            $"{service.Name}:{port.Published}",
            "the service starts on another node, but its clients know this one. Give it a route"
        );

    /// <summary>These services and jobs, then those that depend on them, each with its routes.</summary>
    /// <param name="horde">Only its services are named; empty for all.</param>
    public IEnumerable<LostPart> Spread(IEnumerable<(string Service, string Reason)> down, string horde)
    {
        var open = new Queue<(string Service, string Reason, string Cause)>(
            down.Select(it => (it.Service, it.Reason, it.Service))
        );
        var seen = open.Select(it => it.Service).ToHashSet();
        while (open.TryDequeue(out var next))
        {
            var service = _services[next.Service];
            var isShown = ServiceNames.IsIn(horde, service.Name);
            var cause = ServiceNames.IsIn(horde, next.Cause) ? next.Cause : "a service outside the horde";
            foreach (var user in Dependents[service.Name].Where(it => seen.Add(it.Name)))
                open.Enqueue((user.Name, $"it depends on {cause}", next.Cause));
            // A 'once' job only passes the need on, as a migration does between a database and its application.
            if (!isShown || service is { IsJob: true, Statement.Schedule: null })
                continue;
            yield return Of(service.IsJob ? "job" : "service", service.Name, next.Reason);
            foreach (var route in service.Statement.Program.Routes)
                yield return Of("route", route.Text, $"it leads to {service.Name}");
        }
    }

    public IEnumerable<LostPart> OfIngress(IReadOnlySet<NodeId> gone)
    {
        var lost = gone.Count(IngressNodes.Contains);
        if (lost > 0 && lost == IngressNodes.Count)
            yield return Of(
                "ingress",
                "every route",
                "no other node serves routes. Widen 'ingress on', and give it an 'address'"
            );
        else if (lost > 0 && Ingress is { Addresses.Count: 0, Proxies.Count: 0, ProtocolProxies.Count: 0 })
            yield return Of(
                "ingress",
                "every route",
                "clients that know this node's address reach no other. Give the 'ingress' statement an 'address'"
            );
    }

    private static LostPart Of(string kind, string name, string reason) =>
        new()
        {
            Kind = kind,
            Name = name,
            Reason = reason,
        };

    // Not the names of its networks: in a Compose project, every service has those of all others.
    private IEnumerable<string> NeedsOf(ListedService service)
    {
        var program = service.Statement.Program;
        var called = program.Uses.Select(use => use.Service).Concat(program.Network.Names.Select(use => use.Service));
        var inFlock =
            from name in called
            let selector = Selector.TryParse(name, out var parsed, out _) ? parsed : null
            where selector is not null
            let inHorde = HordeNames.Qualify(selector.Group.Length > 0 ? selector.Group : service.Horde, selector.Api)
            select _services.ContainsKey(inHorde) ? inHorde : selector.Api;
        return inFlock.Concat(service.Statement.After.Select(it => it.Service)).Concat(service.Listed).Distinct();
    }
}
