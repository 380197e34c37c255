using Crux.Launcher.Networks;

namespace Crux.Launcher.Replicas;

/// <summary>The firewall table that leaves the copies' addresses to DRBD alone. It does no IO.</summary>
/// <remarks>
/// DRBD would hand a whole volume to any caller that knows the copies' names. So nothing reaches those addresses except through the link,
/// and nothing enters the link but from the kernel, whose sockets have no user, and from root.
/// </remarks>
internal static class ReplicaLinkRules
{
    /// <summary>A script that removes the table, whether or not it exists.</summary>
    public static string Removal(string device) => $"table ip {device}\ndelete table ip {device}\n";

    /// <param name="own">The addresses of this node's copies; at least one.</param>
    public static string Script(string device, IEnumerable<uint> own)
    {
        var addresses = $"{{ {string.Join(", ", own.Order().Select(Ipv4.Format))} }}";
        return $$"""
            table ip {{device}}
            flush table ip {{device}}
            table ip {{device}} {
              chain arriving {
                type filter hook prerouting priority -300
                iifname != "{{device}}" ip daddr {{addresses}} drop
                iifname "{{device}}" ip daddr != {{addresses}} drop
              }
              chain passing {
                type filter hook forward priority -300
                oifname "{{device}}" drop
              }
              chain leaving {
                type filter hook postrouting priority 300
                oifname "{{device}}" meta skuid != 0 drop
                oifname != "{{device}}" ip saddr {{addresses}} drop
              }
            }

            """;
    }
}
