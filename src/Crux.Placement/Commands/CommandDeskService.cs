using Crux.Node.Systems;
using Crux.Picket;
using Crux.Plumbing;
using Crux.Services.Operator;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Placement.Commands;

/// <summary>Relays <c>crux exec</c>, <c>crux cp</c> and <c>crux volume rm</c> to their node.</summary>
internal sealed class CommandDeskService(NodeContext node, IGroupInfo info, IPicket picket, OneOffRunner oneOffs)
    : CommandDesk.CommandDeskBase
{
    /// <summary>A further one is refused. Each has its own connection, because unread input would block the node's other calls, and a node accepts only a few connections from another.</summary>
    private const int MaxWithInput = 4;

    private int _withInput;

    public override async Task Run(
        IAsyncStreamReader<CommandRequest> requestStream,
        IServerStreamWriter<CommandReply> responseStream,
        ServerCallContext context
    )
    {
        if (
            !await requestStream.MoveNext(context.CancellationToken)
            || requestStream.Current.NodeId.Length != NodeId.SizeBytes
        )
            throw CallFault.Refused("The request names no node.");
        var id = NodeId.Read(requestStream.Current.NodeId.Span);
        if (node.View.Current.MayBeUnnamed(id))
            await node.Orders.MeetEverybodyAsync(context.CancellationToken);
        await (
            id == node.Facts.Id
                ? new CommandPeersService(node, info, picket, oneOffs).Run(requestStream, responseStream, context)
                : RelayAsync(
                    node.View.Current.Find(id)
                        ?? throw CallFault.Refused("The node is not in the flock now. See 'crux members'."),
                    requestStream,
                    responseStream,
                    context.CancellationToken
                )
        );
    }

    public override async Task ListAudit(
        ListAuditRequest request,
        IServerStreamWriter<AuditedCommand> responseStream,
        ServerCallContext context
    )
    {
        if ((await node.Orders.LookAsync(context.CancellationToken)).Sealing.Uuid == 0)
            return;
        foreach (
            var entry in await new CommandAuditStore(info).ListAsync(request.WithRestores, context.CancellationToken)
        )
        {
            if (
                !entry.IsRestore
                && !CallerRole.MayOperate(context)
                && CommandFormat.Read(entry.Document.Memory) is { } command
                && CommandFormat.ArgumentsOf(command).Count > 0
            )
            {
                entry.Summary = CommandFormat.Describe(command);
                entry.Document = ByteString.Empty;
            }
            // An earlier crux would show an entry without its document as forged.
            if (entry.Summary.Length == 0 || request.TakesSummaries)
                await responseStream.WriteAsync(entry, context.CancellationToken);
        }
    }

    public override Task<OneOffPlace> PlaceOneOff(OneOffQuery request, ServerCallContext context) =>
        oneOffs.PlaceAsync(request, context.CancellationToken);

    private static async Task CopyAsync<T>(
        IAsyncStreamReader<T> from,
        IAsyncStreamWriter<T> to,
        CancellationToken cancellationToken
    )
    {
        while (await from.MoveNext(cancellationToken))
            await to.WriteAsync(from.Current, cancellationToken);
    }

    private async Task RelayAsync(
        Member target,
        IAsyncStreamReader<CommandRequest> requests,
        IServerStreamWriter<CommandReply> replies,
        CancellationToken cancellationToken
    )
    {
        var places = requests.Current.WithInput ? 1 : 0;
        try
        {
            if (Interlocked.Add(ref _withInput, places) > MaxWithInput && places > 0)
                throw CallFault.Refused(
                    $"This node already relays {MaxWithInput} commands with input. End one, or ask {target.Name} itself with --host."
                );
            var separate = places > 0 ? node.Peers.OpenSeparate(target) : default;
            using var connection = separate.Connection;
            using var call = new CommandPeers.CommandPeersClient(separate.Invoker ?? node.Peers.Connect(target)).Run(
                cancellationToken: cancellationToken
            );
            await Loops.UntilFirstEndsAsync(
                cancellationToken,
                token => CopyAsync(call.ResponseStream, replies, token),
                async token =>
                {
                    // A write fails when the command has ended; the replies tell how.
                    await CopyAsync(requests, call.RequestStream, token)
                        .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    await Task.Delay(Timeout.InfiniteTimeSpan, token);
                }
            );
        }
        catch (Exception problem) when (CallFault.IsOfNetwork(problem))
        {
            throw CallFault.Refused(
                problem is RpcException { Status.DebugException: null } refused
                    ? refused.Status.Detail
                    : $"The connection to {target.Name} failed. See 'crux doctor {target.Name}'."
            );
        }
        finally
        {
            Interlocked.Add(ref _withInput, -places);
        }
    }
}
