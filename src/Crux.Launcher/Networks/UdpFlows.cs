using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>Makes the kernel forget where UDP flows lead. A client that keeps sending would otherwise never reach a new instance.</summary>
internal static class UdpFlows
{
    /// <summary>Forgets the flows to these ports of the machine's own addresses.</summary>
    public static void Forget(IReadOnlySet<int> ports)
    {
        if (ports.Count == 0)
            return;
        var own = LocalInterface.List().Select(it => it.Address).ToHashSet();
        using var kernel = new Netlink(Netlink.Netfilter);
        foreach (var flow in TrackedFlow.List(kernel).Where(flow => flow.Protocol == ProtocolType.Udp))
        {
            var to = flow.Destination;
            if (ports.Contains(to.Port) && (to.IsLoopback || own.Contains(to.WithPort(0))))
                flow.Forget(kernel);
        }
    }
}
