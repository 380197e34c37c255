using System.Net;
using System.Net.Sockets;
using Crux.Contracts.Instances;
using Crux.Launcher.Networks;
using Crux.Launcher.Protocol;

namespace Crux.Gateway;

/// <summary>Passes IPv6 calls on to published ports, as Docker's proxy does. A private network has only IPv4.</summary>
/// <remarks>Not thread-safe. These are ordinary listeners, so the machine's own firewall guards them.</remarks>
internal sealed class Ipv6Ports(ListenerTable table, string launcherFolder, NodeLink node, CancellationToken stopping)
{
    /// <summary>Returns the names of its listeners. One that can't be opened is tried again at the next call.</summary>
    public async Task<List<string>> UpdateAsync(GatewayFacts facts, IReadOnlyList<InstanceView> privateInstances)
    {
        // Nodes on loopback share a machine, and each has only its own address.
        if (!Socket.OSSupportsIPv6 || facts.Address.IsLoopback)
            return [];
        List<string> names = [];
        foreach (var view in privateInstances)
        {
            foreach (
                var port in view.Spec.Ports.Where(port =>
                    port.Ipv6Address.Length > 0 && view.State.Ports.ContainsKey(port.Name)
                )
            )
            {
                if (!IPAddress.TryParse(port.Ipv6Address, out var host))
                    continue;
                var published = PortMap.Published(view.Spec, view.State.Ports, port);
                var address = new IPEndPoint(host, published.Outside);
                var target = new IPEndPoint(published.Address ?? IPAddress.Loopback, published.Outside);
                names.Add($"published {published.Protocol} {address} {target}");
                await table.EnsureAsync(
                    names[^1],
                    () => OpenAsync(address, port.Udp),
                    (sockets, token) =>
                        port.Udp
                            ? new DatagramRelay(sockets[0], target, () =>
                                node.Dropped(Acceptor.ConnectionLimit)
                            ).RunAsync(token)
                            : table.AcceptAsync(
                                sockets[0],
                                UsePorts.MaxFromRouter,
                                socket => CarryAsync(socket, target),
                                token
                            )
                );
            }
        }
        return names;
    }

    private async Task<Socket[]> OpenAsync(IPEndPoint address, bool isUdp)
    {
        try
        {
            return [await InsideSockets.ListenOnIpv6Async(launcherFolder, address, isUdp)];
        }
        catch (InstanceRefusedException problem) when (problem.InnerException is null)
        {
            node.Refused($"{address}", problem.Message);
            throw;
        }
    }

    private async Task CarryAsync(Socket client, IPEndPoint address)
    {
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var target = new SocketEnd(socket);
        await socket.ConnectAsync(address, stopping);
        using var source = new SocketEnd(client);
        await source.JoinAsync(target, stopping);
    }
}
