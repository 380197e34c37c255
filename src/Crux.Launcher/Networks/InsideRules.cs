using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>The firewall inside a private network. It holds whatever happens to the node's rules. It does no IO.</summary>
internal static class InsideRules
{
    private const string ToGateway = $"tproxy ip to {NetworkLayout.Resolver}:";

    // Answers to calls of a published port still leave.
    private const string NoOutbound = $$"""
        chain to_outside {
          type filter hook output priority 0
          oifname "{{Links.Inner}}" ct state new meta l4proto tcp reject with tcp reset
          oifname "{{Links.Inner}}" ct state new reject
        }
        """;

    // The node's table says the same, where a container with NET_ADMIN can't lift it.
    private const string NoLinkLocal = $$"""
        chain to_link_local {
          type filter hook output priority 0
          ip daddr {{NetworkLayout.Node}} accept
          ip daddr {{NetworkLayout.LinkLocal}} ct state new meta l4proto tcp reject with tcp reset
          ip daddr {{NetworkLayout.LinkLocal}} ct state new reject
        }
        """;

    /// <summary>The gateway's TCP connections stay on the loopback, and are not tracked.</summary>
    public static string Script(InstanceSpec spec, IDictionary<string, int> assigned)
    {
        const string Resolver = NetworkLayout.Resolver;
        const int Gateway = NetworkLayout.GatewayPort;
        var published = PortMap.Published(spec, assigned);
        var addresses = spec.Uses.Where(use => use.Address.Length > 0).Select(use => use.Address.Split(':'));
        return $$"""
            table inet crux {
              chain to_gateway {
                type filter hook prerouting priority -150
                iif != lo accept
                ip daddr {{NetworkLayout.NameRange}} meta l4proto tcp {{ToGateway}}{{Gateway}} accept
                ip daddr {{Resolver}} tcp dport 53 {{ToGateway}}{{Gateway}} accept
                {{Lines(addresses.Select(it => $"ip daddr {it[0]} tcp dport {it[1]} {ToGateway}{Gateway} accept"))}}
              }
              chain resolver {
                type nat hook output priority -100
                ip daddr {{Resolver}} udp dport 53 dnat ip to {{Resolver}}:{{Gateway}}
              }
              chain untracked {
                type filter hook output priority -300
                oif lo meta l4proto tcp notrack
              }
              chain from_outside {
                type filter hook input priority 0
                iifname != "{{Links.Inner}}" accept
                {{Lines(published.Select(port => $"{port.Protocol} dport {port.Inside} accept"))}}
                tcp flags & (syn | ack) == syn reject with tcp reset
                meta l4proto udp ct state new drop
              }
              {{(spec.OutboundOff ? NoOutbound : "")}}
              {{(NetworkLayout.ReachesLinkLocal(spec) ? "" : NoLinkLocal)}}
            }

            """;
    }

    private static string Lines(IEnumerable<string> rules) => string.Join('\n', rules);
}
