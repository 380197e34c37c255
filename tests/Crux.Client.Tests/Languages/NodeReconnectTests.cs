using System.Net.Sockets;
using Crux.Client.Tests.Samples;

namespace Crux.Client.Tests.Languages;

public sealed class NodeReconnectTests
{
    [Fact]
    public async Task The_Node_sample_keeps_trying_its_daemon_without_backing_off()
    {
        await using var node = new LocalNode();
        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(node.Socket));
        listener.Listen();
        await using var client = RunningProgram.NodeClient(node.Socket, "--calls", "100000");
        using var limit = new CancellationTokenSource(2 * Eventually.Patience);

        // With grpc-js's default back-off, twelve attempts take more than four minutes.
        var attempts = 0;
        for (; attempts < 12; attempts++)
            (await listener.AcceptAsync(limit.Token)).Dispose();

        Assert.Equal(12, attempts);
    }
}
