using System.Net;
using System.Net.Sockets;
using Crux.Linux;
using Crux.Node.Confab;

namespace Crux.Node.Tests.Confab;

public sealed class SilenceProbeTests
{
    private static readonly NetAddress Loopback = NetAddress.From(IPAddress.Loopback, 0);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_kernel_answers_whether_or_not_a_daemon_listens(bool listens)
    {
        using var port = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        port.Bind(Loopback.ToEndPoint());
        if (listens)
            port.Listen();

        Assert.False(await ProbeAsync(KernelNetwork.Instance, NetAddress.From((IPEndPoint)port.LocalEndPoint!)));
    }

    [Theory]
    [InlineData(5, SocketError.ConnectionRefused, true)]
    [InlineData(2, SocketError.ConnectionRefused, false)]
    [InlineData(0, SocketError.HostUnreachable, true)]
    [InlineData(0, SocketError.TooManyOpenSockets, false)]
    [InlineData(0, SocketError.NetworkUnreachable, false)]
    public async Task Neither_a_few_lost_packets_nor_a_fault_of_this_machine_is_silence(
        int lost,
        SocketError then,
        bool isSilent
    ) => Assert.Equal(isSilent, await ProbeAsync(new LossyNetwork(lost, then), Loopback));

    private static Task<bool> ProbeAsync(INodeNetwork network, NetAddress peer) =>
        new SilenceProbe(network, Loopback, TimeProvider.System).IsSilentAsync(
            peer,
            TestContext.Current.CancellationToken
        );

    private sealed class LossyNetwork(int lost, SocketError then) : INodeNetwork
    {
        public IConfab Open(AddressPlan plan) => throw new NotSupportedException();

        public bool HasAddress(NetAddress own) => true;

        public IReadOnlyList<LocalInterface> ListInterfaces() => [];

        public async ValueTask<Socket> ConnectAsync(NetAddress own, NetAddress peer, CancellationToken cancellation)
        {
            if (lost-- > 0)
                await Task.Delay(Timeout.Infinite, cancellation);
            throw new SocketException((int)then);
        }
    }
}
