using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Picket.Networks;

/// <summary>Serves the nodes whose private instances use services of this one.</summary>
internal sealed class NetworkPeersService(NodeContext node, NetworkDriver driver) : NetworkPeers.NetworkPeersBase
{
    public override async Task Link(
        IAsyncStreamReader<CallerState> requestStream,
        IServerStreamWriter<TargetState> responseStream,
        ServerCallContext context
    )
    {
        var member = node.View.Current.Find(PeerCaller.Of(context))
            ?? throw new RpcException(new Status(StatusCode.Unavailable, "This node does not know the caller yet."));
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.CancellationToken, driver.Stopped);
        await driver
            .Streams.ServeAsync(member, requestStream, responseStream, end.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }
}
