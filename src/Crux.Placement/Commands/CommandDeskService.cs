using Crux.Node.Systems;
using Crux.Store;
using Grpc.Core;

namespace Crux.Placement.Commands;

/// <summary>Relays <c>crux exec</c> and <c>crux volume rm</c> to their node.</summary>
internal sealed class CommandDeskService(NodeContext node) : CommandDesk.CommandDeskBase
{
    public override async Task Run(IAsyncStreamReader<CommandRequest> requestStream, IServerStreamWriter<CommandReply> responseStream, ServerCallContext context)
    {
        if (!await requestStream.MoveNext(context.CancellationToken) || requestStream.Current.NodeId.Length != NodeId.SizeBytes)
            throw PlacementFault.Refused("The request names no node.");
        var id = NodeId.Read(requestStream.Current.NodeId.Span);
        if (node.View.Current.MayBeUnnamed(id))
            await node.Orders.MeetEverybodyAsync(context.CancellationToken);
        await (id == node.Facts.Id
            ? new CommandPeersService(node).Run(requestStream, responseStream, context)
            : RelayAsync(node.View.Current.Find(id) ?? throw PlacementFault.Refused("The node is not in the flock now. See 'crux members'."), requestStream, responseStream, context.CancellationToken));
    }

    public override async Task ListAudit(ListAuditRequest request, IServerStreamWriter<AuditedCommand> responseStream, ServerCallContext context)
    {
        var info = node.Get<IGroupInfo>();
        if ((await node.Orders.LookAsync(context.CancellationToken)).Sealing.Uuid == 0)
            return;
        foreach (var entry in await new CommandAuditStore(info).ListAsync(context.CancellationToken))
            await responseStream.WriteAsync(entry, context.CancellationToken);
    }

    private static async Task CopyAsync<T>(IAsyncStreamReader<T> from, IAsyncStreamWriter<T> to, CancellationToken cancellationToken)
    {
        while (await from.MoveNext(cancellationToken))
            await to.WriteAsync(from.Current, cancellationToken);
    }

    private async Task RelayAsync(Member target, IAsyncStreamReader<CommandRequest> requests, IServerStreamWriter<CommandReply> replies, CancellationToken cancellationToken)
    {
        try
        {
            using var call = new CommandPeers.CommandPeersClient(node.Peers.Connect(target)).Run(cancellationToken: cancellationToken);
            await Loops.UntilFirstEndsAsync(cancellationToken, token => CopyAsync(call.ResponseStream, replies, token), async token =>
            {
                // A write fails when the command has ended; the replies tell how.
                await CopyAsync(requests, call.RequestStream, token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                await Task.Delay(Timeout.InfiniteTimeSpan, token);
            });
        }
        catch (Exception problem) when (PlacementFault.IsOfNetwork(problem))
        {
            throw PlacementFault.Refused(problem is RpcException { Status.DebugException: null } refused ? refused.Status.Detail : $"The connection to {target.Name} failed. See 'crux doctor {target.Name}'.");
        }
    }
}
