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

    public const string SeenTable = "calls",
        SeenSet = "seen";

    private readonly StringBuilder _parts = new();
    private int _choices;

    /// <summary>A table that counts new flows by caller and target. It is never replaced, so the counts last.</summary>
    /// <remarks>A full set only stops the counting of further pairs.</remarks>
    public static string SeenScript =>
        $$"""
            table ip {{SeenTable}} {
              set {{SeenSet}} { type ipv4_addr . ipv4_addr; flags dynamic, timeout; timeout 1m; size 1000000; }
              chain count {
                type filter hook forward priority -10
                ct state new oifgroup {{Instances}} iifname != "{{Uplink}}" update @{{SeenSet}} { ip saddr . ip daddr counter }
              }
            }

            """;

    /// <summary>A script that replaces the rules in one transaction.</summary>
    /// <remarks>
    /// The chains stay. While a table is replaced, both versions have their hooks, and a packet can pass each while it is empty.
    /// Chains are numbered and there are no named sets, so what is left over is empty, and is used again.
    /// The script relies on the router's strict check of the reverse path, without which an instance could send from any address.
    /// </remarks>
    public string Script(OutsideAccess outside)
    {
        _parts.Clear();
        _choices = 0;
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
        return $$"""
            table ip router
            flush table ip router
            table ip router {
              chain refuse {
                meta l4proto tcp reject with tcp reset
                reject
              }
              {{_parts}}
              chain names {
                type nat hook prerouting priority -100
                {{Rule(
                $"iifgroup {Instances} ip saddr vmap",
                callers.Select(it => Jump(it.address, $"goto names_{it.index}"))
            )}}
              }
              chain returning {
                type nat hook postrouting priority 100
                {{Rule("ip saddr . ip daddr", returning, $"snat to {NetworkLayout.Router}")}}
              }
              chain may_call {
                {{Rule("ip saddr vmap", callers.Select(it => Jump(it.address, $"goto reach_{it.index}")))}}
                goto refuse
              }
              chain inbound {
                {{Rule("ip daddr . meta l4proto . th dport", published, "accept")}}
                goto refuse
              }
              chain outbound {
                iifgroup != {{Instances}} drop
                {{Rule("ip daddr", closed, "goto refuse")}}
                {{Rule("ip saddr", outside.OutboundOff.Select(Ipv4.Format), "goto refuse")}}
                ip daddr {{NetworkLayout.Node}} accept
                {{Rule("ip saddr", outside.ReachLinkLocal.Select(Ipv4.Format), "accept")}}
                ip daddr {{NetworkLayout.LinkLocal}} goto refuse
              }
              chain forward {
                type filter hook forward priority 0
                tcp flags & syn == syn tcp option maxseg size set rt mtu
                ct state established,related accept
                ct state invalid drop
                oifname "{{Uplink}}" goto outbound
                iifname "{{Uplink}}" goto inbound
                ct mark set {{Mark}}
                iifgroup {{Instances}} jump may_call
                iifgroup {{Instances}} oifname "{{tunnel}}" accept
                {{Rule("ip daddr vmap", admitted.Select((address, index) => Jump(address, $"jump admit_{index}")))}}
                goto refuse
              }
              chain input {
                type filter hook input priority 0
                ct state established,related accept
                iifgroup {{Instances}} tcp dport {{NetworkLayout.GatewayPort}} ct status dnat accept
                iifname "{{tunnel}}" icmp type echo-request accept
                goto refuse
              }
            }

            """;
    }

    // nft takes no empty set, and such a rule would match nothing.
    private static string Rule<T>(string match, IEnumerable<T> elements, string action = "") =>
        string.Join(", ", elements.Distinct()) is { Length: > 0 } list ? $"{match} {{ {list} }} {action}" : "";

    private static string Jump(uint address, string verdict) => $"{Ipv4.Format(address)} : {verdict}";

    private static IEnumerable<string> RulesOf(Admission admission)
    {
        var check = $"jump callers_{admission.Callers}";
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

    private void AddChains()
    {
        foreach (var (index, set) in plan.Sets.Index())
            AddChain($"callers_{index}", [Rule("ip saddr", set.Addresses.Select(Ipv4.Format), "accept")]);
        // Sidecars share the address of their main instance.
        foreach (var (index, admissions) in plan.Admissions.GroupBy(admission => admission.Address).Index())
            AddChain($"admit_{index}", admissions.SelectMany(RulesOf));
        foreach (var (index, service) in plan.Services.Index())
            AddService($"service_{index}", service);
        foreach (var (index, group) in plan.Callers.Index())
        {
            var names = group.Names.Select(name => Jump(name.Address, $"goto service_{name.Service}"));
            var reached = group.Names.SelectMany(name => plan.Services[name.Service].Instances);
            AddChain($"names_{index}", [Rule("ip daddr vmap", names)]);
            AddChain($"reach_{index}", [Rule("ip daddr", reached.Select(Ipv4.Format), "return"), "goto refuse"]);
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
            var name = $"choice_{_choices++}";
            AddChain(name, RulesOf(choice));
            var last = total + choice.Weight - 1;
            ranges.Add($"{(last > total ? $"{total}-{last}" : $"{total}")} : goto {name}");
            total = last + 1;
        }
        return Rule($"numgen random mod {total} vmap", ranges);
    }

    private void AddChain(string name, IEnumerable<string> rules) =>
        _parts.AppendLine(CultureInfo.InvariantCulture, $"chain {name} {{\n{string.Join('\n', rules)}\n}}");
}
