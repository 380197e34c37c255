using Crux.Node.Systems;
using Crux.Picket;
using Grpc.Core;

namespace Crux.Placement.Dean;

/// <summary>Gives this node's logs to the node on which an operator asked for them.</summary>
internal sealed class DeanPeersService(NodeContext node, IPicket picket) : DeanPeers.DeanPeersBase
{
    public override async Task ReadLogs(
        LogRequest request,
        IServerStreamWriter<LogPart> responseStream,
        ServerCallContext context
    )
    {
        await foreach (var part in NodeLogs.ReadAsync(node, picket, request, context.CancellationToken))
            await responseStream.WriteAsync(part, context.CancellationToken);
    }
}
