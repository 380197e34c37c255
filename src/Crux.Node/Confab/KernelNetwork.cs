using System.Net.NetworkInformation;
using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Node.Confab;

/// <summary>The network that a node really has.</summary>
internal sealed class KernelNetwork : INodeNetwork
{
    private KernelNetwork()
    {
    }

    public static KernelNetwork Instance { get; } = new();

    public IConfab Open(AddressPlan plan)
    {
        var confab = UdpConfab.Open(plan.Address, plan.Neighbourhood);
        confab.OtherNetworks = plan.OtherNetworks;
        return confab;
    }

    public bool HasAddress(NetAddress own) => MachineAddresses.Include(own, MachineAddresses.List);

    public IReadOnlyList<LocalInterface> ListInterfaces()
    {
        try
        {
            return LocalInterface.List();
        }
        catch (Exception problem) when (problem is NetworkInformationException or IOException or UnauthorizedAccessException)
        {
            // A bridge has gone while it was looked at, or there is no descriptor to look with.
            return [];
        }
    }

    public async ValueTask<Socket> ConnectAsync(NetAddress own, NetAddress peer, CancellationToken cancellation)
    {
        var socket = new Socket(own.Family, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            // From the node's own address: the way that its flock knows it, whatever other interfaces there are.
            socket.Bind(own.WithPort(0).ToEndPoint());
            await socket.ConnectAsync(peer.ToEndPoint(), cancellation);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
