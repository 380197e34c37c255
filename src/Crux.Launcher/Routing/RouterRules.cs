using System.Globalization;
using System.Text;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Routing;

/// <summary>Writes the router's firewall. It does no IO.</summary>
/// <remarks>The rules judge only the first packet of a flow. <see cref="FlowRules"/> judges the flows that are open when they change.</remarks>
/// <param name="tunnel">The interface that leads to other nodes.</param>
internal sealed class RouterRules(RouterPlan plan, string tunnel)
{
    /// <summary>The interface that leads to the machine.</summary>
    public const string Uplink = "uplink";

    /// <summary>The group of the interfaces that lead to instances.</summary>
    public const int Instances = 1;

    /// <summary>Marks the flows between instances.</summary>
    public const byte Mark = 1;

    /// <summary>Added to <see cref="Mark"/> while a flow's handshake must not go on.</summary>
    public const byte Held = 2;

    public const string Table = "router";

    /// <summary>Counts new flows by caller and target. When it is full, further pairs are not counted.</summary>
    public const string SeenSet = "seen";

    private const string Side = RuleSide.Any;

    private readonly StringBuilder _chains = new();
    private int _choices;

    /// <summary>A script that replaces the rules in one transaction, once <see cref="RuleSide.Place"/> has given it a side.</summary>
    /// <remarks>
    /// Chains are numbered, so one that is left over is out of reach, and is used again.
    /// The script relies on the router's strict check of the reverse path, without which an instance could send from any address.
    /// </remarks>
    public string Script(OutsideAccess outside)
    {
        _chains.Clear();
        _choices = 0;
        AddChain("refuse", ["meta l4proto tcp reject with tcp reset", "reject"]);
        AddChains();
        var callers = plan
            .Callers.SelectMany((group, index) => group.Addresses.Select(address => (address, index)))
            .ToList();
        // The node's text never gets into a rule.
        InstanceRange[] closed = InstanceRange.TryParse(plan.Range, out var range) is null ? [range] : [];
        var admitted = plan.Admissions.Select(it => it.Address).Distinct();
        var returning = callers.Select(it => $"{Ipv4.Format(it.address)} . {Ipv4.Format(it.address)}");
        var published = outside.Published.Select(it =>
            $"{Ipv4.Format(it.Address)} . {it.Port.Protocol} . {it.Port.Inside}"
        );
        var names = callers.Select(it => Jump(it.address, $"goto {Side}names_{it.index}"));
        var reach = callers.Select(it => Jump(it.address, $"goto {Side}reach_{it.index}"));
        var admissions = admitted.Select((address, index) => Jump(address, $"jump {Side}admit_{index}"));
        AddChain($"{Side}names", [Rule("ip saddr vmap", names)]);
        AddChain($"{Side}returning", [Rule("ip saddr . ip daddr", returning, $"snat to {NetworkLayout.Router}")]);
        AddChain($"{Side}may_call", [Rule("ip saddr vmap", reach), "goto refuse"]);
        AddChain($"{Side}inbound", [Rule("ip daddr . meta l4proto . th dport", published, "accept"), "goto refuse"]);
        AddChain(
            $"{Side}outbound",
            [
                $"iifgroup != {Instances} drop",
                Rule("ip daddr", closed, "goto refuse"),
                Rule("ip saddr", outside.OutboundOff.Select(Ipv4.Format), "goto refuse"),
                $"ip daddr {NetworkLayout.Node} accept",
                Rule("ip saddr", outside.ReachLinkLocal.Select(Ipv4.Format), "accept"),
                $"ip daddr {NetworkLayout.LinkLocal} goto refuse",
            ]
        );
        AddChain(
            $"{Side}forward",
            [
                $"oifname \"{Uplink}\" goto {Side}outbound",
                $"iifname \"{Uplink}\" goto {Side}inbound",
                $"ct state new oifgroup {Instances} update @{SeenSet} {{ ip saddr . ip daddr counter }}",
                $"ct mark set {Mark}",
                $"iifgroup {Instances} jump {Side}may_call",
                $"iifgroup {Instances} oifname \"{tunnel}\" accept",
                Rule("ip daddr vmap", admissions),
                "goto refuse",
            ]
        );
        AddChain(
            $"{Side}input",
            [
                $"iifgroup {Instances} tcp dport {NetworkLayout.GatewayPort} ct status dnat accept",
                $"iifname \"{tunnel}\" icmp type echo-request accept",
                "goto refuse",
            ]
        );
        AddHooks();
        return $$"""
            add table ip {{Table}}
            add set ip {{Table}} {{SeenSet}} { type ipv4_addr . ipv4_addr; flags dynamic, timeout; timeout 1m; size 1000000; }
            {{_chains}}
            """;
    }

    // nft takes no empty set, and such a rule would match nothing.
    private static string Rule<T>(string match, IEnumerable<T> elements, string action = "") =>
        string.Join(", ", elements.Distinct()) is { Length: > 0 } list ? $"{match} {{ {list} }} {action}" : "";

    private static string Jump(uint address, string verdict) => $"{Ipv4.Format(address)} : {verdict}";

    private static IEnumerable<string> RulesOf(Admission admission)
    {
        var check = $"jump {Side}callers_{admission.Callers}";
        return admission.Ports.All
            ? [check]
            :
            [
                $"icmp type echo-request {check}",
                Rule("tcp dport", admission.Ports.Tcp, check),
                Rule("udp dport", admission.Ports.Udp, check),
            ];
    }

    private static IEnumerable<string> RulesOf(Choice choice)
    {
        var address = Ipv4.Format(choice.Address);
        if (choice.Ports is { Fallback: > 0 } ports)
            yield return Rule("tcp dport !=", ports.Tcp, $"dnat to {address}:{ports.Fallback}");
        yield return $"dnat to {address}";
    }

    // These chains have no side, so their rules must have no set.
    private void AddHooks()
    {
        const string Open = "ct state established,related accept";
        AddChain("handshake", [$"ct mark {Mark | Held} drop", "tcp option maxseg size set rt mtu"]);
        AddChain("names", [$"iifgroup {Instances} goto {Side}names"], "type nat hook prerouting priority -100;");
        AddChain("returning", [$"goto {Side}returning"], "type nat hook postrouting priority 100;");
        AddChain(
            "forward",
            ["tcp flags & syn == syn jump handshake", Open, "ct state invalid drop", $"goto {Side}forward"],
            "type filter hook forward priority 0;"
        );
        AddChain("input", [Open, $"goto {Side}input"], "type filter hook input priority 0;");
    }

    private void AddChains()
    {
        foreach (var (index, set) in plan.Sets.Index())
            AddChain($"{Side}callers_{index}", [Rule("ip saddr", set.Addresses.Select(Ipv4.Format), "accept")]);
        // Sidecars share the address of their main instance.
        foreach (var (index, admissions) in plan.Admissions.GroupBy(admission => admission.Address).Index())
            AddChain($"{Side}admit_{index}", admissions.SelectMany(RulesOf));
        foreach (var (index, service) in plan.Services.Index())
            AddService($"{Side}service_{index}", service);
        foreach (var (index, group) in plan.Callers.Index())
        {
            var names = group.Names.Select(name => Jump(name.Address, $"goto {Side}service_{name.Service}"));
            var reached = group.Names.SelectMany(name => plan.Services[name.Service].Instances);
            AddChain($"{Side}names_{index}", [Rule("ip daddr vmap", names)]);
            AddChain($"{Side}reach_{index}", [Rule("ip daddr", reached.Select(Ipv4.Format), "return"), "goto refuse"]);
        }
    }

    private void AddService(string name, Balancer service)
    {
        var toGateway = $"meta l4proto tcp dnat to {NetworkLayout.Router}:{NetworkLayout.GatewayPort}";
        IEnumerable<string> rules = service.Choices switch
        {
            // The router itself refuses it.
            [] => [$"dnat to {NetworkLayout.Router}"],
            [var only] => RulesOf(only),
            _ => [AddDraw(service.Choices)],
        };
        AddChain(name, service.Proxied ? rules.Prepend(toGateway) : rules);
    }

    // Returns the rule that draws one of the choices.
    private string AddDraw(IEnumerable<Choice> choices)
    {
        var ranges = new List<string>();
        var total = 0L;
        foreach (var choice in choices)
        {
            var name = $"{Side}choice_{_choices++}";
            AddChain(name, RulesOf(choice));
            var last = total + choice.Weight - 1;
            ranges.Add($"{(last > total ? $"{total}-{last}" : $"{total}")} : goto {name}");
            total = last + 1;
        }
        return Rule($"numgen random mod {total} vmap", ranges);
    }

    // A chain must be added after those that it leads to.
    private void AddChain(string name, IEnumerable<string> rules, string hook = "")
    {
        var chain = $"ip {Table} {name}";
        _chains.AppendLine(CultureInfo.InvariantCulture, $"add chain {chain} {{ {hook} }}; flush chain {chain}");
        foreach (var rule in rules.Where(rule => rule.Length > 0))
            _chains.AppendLine(CultureInfo.InvariantCulture, $"add rule {chain} {rule}");
    }
}
