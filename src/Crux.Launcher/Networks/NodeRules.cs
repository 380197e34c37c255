using System.Net;

namespace Crux.Launcher.Networks;

/// <summary>What one launcher's table in the node's firewall must say. It does no IO.</summary>
/// <param name="Group">The interface group of the launcher's links.</param>
/// <param name="Published">Each with the instance's address, and with the node's if only that one leads there.</param>
/// <param name="OpenPorts">The TCP ports of the node that instances may reach.</param>
/// <param name="Switched">The interfaces that forward only because of Crux.</param>
internal sealed record NodeRules(
    int Group,
    IReadOnlyList<(PublishedPort Port, IPAddress Instance, IPAddress? Node)> Published,
    IReadOnlyList<int> OpenPorts,
    IReadOnlyList<string> Switched
)
{
    /// <summary>Counters of new connections, each with the ending "_offered" before the other tables and "_passed" after them.</summary>
    public const string Outbound = "outbound",
        Inbound = "inbound";

    private const string AnyInstance = $"\"{Links.Prefix}*\"";

    /// <summary>Those of <see cref="Published"/> that only the node's own programs reach.</summary>
    public IReadOnlyList<PublishedPort> Closed { get; init; } = [];

    /// <summary>The instances that may connect to all ports of the node, at <see cref="NetworkLayout.Node"/>.</summary>
    public IReadOnlyList<IPAddress> ReachNode { get; init; } = [];

    public static string TableOf(int group) => $"crux_{group:x8}";

    /// <summary>A script that removes the table, whether or not it exists.</summary>
    public static string Removal(int group) => $"table inet {TableOf(group)}\ndelete table inet {TableOf(group)}\n";

    /// <summary>A script that replaces the table's rules. It changes no other table, and its "accept" only ends its own chain.</summary>
    /// <remarks>A container with raw sockets can send any source address, so each chain checks that first.
    /// A call from one instance to another's published port gets a new source, or the answer would bypass this table.
    /// The chains stay and no rule has a set, so a packet meets either the old rules or the new ones.</remarks>
    public string Script() =>
        $$"""
            table inet {{TableOf(Group)}}
            flush table inet {{TableOf(Group)}}
            table inet {{TableOf(Group)}} {
              counter {{Outbound}}_offered {}
              counter {{Outbound}}_passed {}
              counter {{Inbound}}_offered {}
              counter {{Inbound}}_passed {}
              chain refuse {
                meta l4proto tcp reject with tcp reset
                reject
              }
              chain published {
                {{Lines(Published.Where(it => !Closed.Contains(it.Port)).Select(Translation))}}
              }
              chain from_outside {
                type nat hook prerouting priority -100
                ip daddr != 127.0.0.0/8 fib daddr type local jump published
              }
              chain from_node {
                type nat hook output priority -100
                meta nfproto ipv4 fib daddr type local jump published
                {{Lines(
                Published.Where(it => Closed.Contains(it.Port)).Select(it =>
                    $"meta nfproto ipv4 fib daddr type local {Translation(it)}"
                )
            )}}
              }
              chain sources {
                type nat hook postrouting priority 100
                oifgroup {{Group}} ip saddr 127.0.0.0/8 snat ip to {{NetworkLayout.NextHop}}
                iifname {{AnyInstance}} oifgroup {{Group}} snat ip to {{NetworkLayout.NextHop}}
                iifgroup {{Group}} oifname != {{AnyInstance}} masquerade
              }
              chain to_node {
                type filter hook input priority -10
                iifgroup != {{Group}} accept
                fib saddr . iif oif missing drop
                ct state established,related accept
                {{Lines(ReachNode.Select(instance => $"ip saddr {instance} ip daddr {NetworkLayout.Node} accept"))}}
                {{Lines(OpenPorts.Select(port => $"ip daddr != 127.0.0.0/8 tcp dport {port} accept"))}}
                goto refuse
              }
              chain to_instance {
                type filter hook output priority -10
                oifgroup {{Group}} ct state new ct status & dnat == 0 goto refuse
              }
              chain before_others {
                type filter hook forward priority -250
                iifgroup {{Group}} tcp flags & syn == syn tcp option maxseg size set rt mtu
                iifgroup {{Group}} fib saddr . iif oif missing drop
                ct state established,related accept
                iifgroup {{Group}} ct state invalid drop
                oifgroup {{Group}} ct status dnat counter name {{Inbound}}_offered accept
                oifgroup {{Group}} goto refuse
                oifname {{AnyInstance}} accept
                iifgroup {{Group}} counter name {{Outbound}}_offered accept
                {{Lines(Switched.Select(NoRouting))}}
              }
              chain after_others {
                type filter hook forward priority 250
                ct state established,related accept
                oifgroup {{Group}} counter name {{Inbound}}_passed
                iifgroup {{Group}} oifname != {{AnyInstance}} counter name {{Outbound}}_passed
              }
            }

            """;

    private static string Lines(IEnumerable<string> rules) => string.Join('\n', rules);

    private static string Translation((PublishedPort Port, IPAddress Instance, IPAddress? Node) it) =>
        $"{(it.Node is null ? "" : $"ip daddr {it.Node} ")}{it.Port.Protocol} dport {it.Port.Outside} dnat ip to {it.Instance}:{it.Port.Inside}";

    // The machine must not become a router. Frames within one bridge may pass this hook too, and are left alone.
    private static string NoRouting(string name) => $"iifname \"{name}\" oifname != \"{name}\" drop";
}
