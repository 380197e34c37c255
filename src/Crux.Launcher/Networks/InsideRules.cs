using Crux.Contracts.Instances;

namespace Crux.Launcher.Networks;

/// <summary>The rules inside a private network, which lead to the gateway. What confines it is in the router. It does no IO.</summary>
internal static class InsideRules
{
    /// <summary>Only queries for names need tracking. TCP is tracked only for a container that may have rules of its own.</summary>
    public static string Script(InstanceSpec spec)
    {
        const string Resolver = NetworkLayout.Resolver;
        const string Untracked = "meta l4proto tcp notrack";
        var gateway = $"{Resolver}:{NetworkLayout.GatewayPort}";
        var proxied = spec
            .Uses.Where(use => use.Address.Length > 0)
            .Select(use => use.Address.Split(':'))
            .Select(it => $"ip daddr {it[0]} tcp dport {it[1]}")
            .Append($"ip daddr {Resolver} tcp dport 53");
        if (ProxiedNames.ApplyTo(spec))
            proxied = proxied.Append($"ip daddr {ProxiedNames.Names} meta l4proto tcp");
        var mayHaveOwnRules = spec.Container?.Capabilities.Contains("NET_ADMIN") is true;
        return $$"""
            table inet crux {
              chain to_gateway {
                type filter hook prerouting priority -300
                {{(mayHaveOwnRules ? "" : Untracked)}}
                iif != lo accept
                {{string.Join('\n', proxied.Select(match => $"{match} tproxy ip to {gateway} accept"))}}
              }
              chain resolver {
                type nat hook output priority -100
                ip daddr {{Resolver}} udp dport 53 dnat ip to {{gateway}}
              }
              chain untracked {
                type filter hook output priority -300
                {{(mayHaveOwnRules ? $"oif lo {Untracked}" : Untracked)}}
              }
            }

            """;
    }
}
