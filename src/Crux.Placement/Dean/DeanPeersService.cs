using Grpc.Core;

namespace Crux.Placement.Dean;

/// <summary>Gives this node's logs to the node on which an operator asked for them.</summary>
internal sealed class DeanPeersService(NodeLogs logs) : DeanPeers.DeanPeersBase
{
    public override async Task ReadLogs(
        LogRequest request,
        IServerStreamWriter<LogPart> responseStream,
        ServerCallContext context
    )
    {
        await foreach (var part in logs.ReadAsync(request, context.CancellationToken))
            await responseStream.WriteAsync(part, context.CancellationToken);
    }
}
