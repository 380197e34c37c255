using System.Net;
using System.Net.Sockets;
using Crux.Operations;

namespace Crux.Cli.Tests;

public sealed class RemoteNodeTests
{
    [Fact]
    public async Task Who_is_turned_away_before_the_handshake_is_told_to_wait_or_to_ask_another_node()
    {
        await using var node = await StaticNode.StartAsync();
        using var door = new TcpListener(IPAddress.Loopback, 0);
        door.Start();
        using var remote = new RemoteNode($"{door.LocalEndpoint}", node.WriteKey(), nodeId: null, Timeout.InfiniteTimeSpan);

        var connecting = remote.ConnectAsync(TestContext.Current.CancellationToken);
        (await door.AcceptSocketAsync(TestContext.Current.CancellationToken)).Close(timeout: 0);

        var failure = await Assert.ThrowsAsync<Failure>(() => connecting);
        Assert.Contains("try again then, or try another node", failure.Message, StringComparison.Ordinal);
    }
}
