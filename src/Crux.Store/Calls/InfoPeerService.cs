using Crux.Node.Systems;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Calls;

/// <summary>Group info's service for other nodes.</summary>
internal sealed class InfoPeerService(GroupInfoSystem system) : InfoPeer.InfoPeerBase
{
    public override Task<Delivered> Deliver(RaftBatch request, ServerCallContext context) =>
        SessionOf(request.Flock).DeliverAsync(PeerCaller.Of(context), request, context.CancellationToken);

    public override async Task DeliverMany(
        IAsyncStreamReader<RaftBatch> requestStream,
        IServerStreamWriter<Delivered> responseStream,
        ServerCallContext context
    )
    {
        var (sender, cancellation) = (PeerCaller.Of(context), context.CancellationToken);
        try
        {
            while (await requestStream.MoveNext(cancellation))
            {
                var batch = requestStream.Current;
                await responseStream.WriteAsync(
                    await SessionOf(batch.Flock).DeliverAsync(sender, batch, cancellation),
                    CancellationToken.None
                );
            }
        }
        catch (Exception problem)
            when (problem is IOException or OperationCanceledException
                || (problem is InvalidOperationException && cancellation.IsCancellationRequested)
            )
        {
            // A reset is the usual end of this call.
        }
    }

    public override async Task Ask(
        Request request,
        IServerStreamWriter<Reply> responseStream,
        ServerCallContext context
    )
    {
        var reply =
            system.Session is { } session && session.Peers.Flock == request.Flock
                ? await session.AskAsync(request, context.CancellationToken)
                : new Reply { Code = ReplyCode.NotLeader };
        await ReplyStream.WriteAsync(reply, responseStream, context.CancellationToken);
    }

    public override async Task<Location> Locate(LocateRequest request, ServerCallContext context)
    {
        var session = SessionOf(request.Flock);
        var location = session.Locate(request.Known);
        if (session.Births.Successor is null)
            return location;
        // The caller showed a restored store. The answer tells it that this node has left the old one.
        await system.WhenReadyAsync(context.CancellationToken);
        return SessionOf(request.Flock).Locate(request.Known);
    }

    public override Task<Keeper> Enlist(EnlistRequest request, ServerCallContext context) =>
        SessionOf(request.Flock) is var session
        && (request.Store.IsEmpty || request.Store == session.Births.Birth?.Store)
            ? session.EnlistAsync(context.CancellationToken)
            : throw new RpcException(new Status(StatusCode.Unavailable, "This node uses another store."));

    public override Task<Agreement> Agree(Proposal request, ServerCallContext context) =>
        SessionOf(request.Flock).AgreeAsync(request, context.CancellationToken);

    private InfoSession SessionOf(ByteString flock)
    {
        if (system.Session is { } session && session.Peers.Flock == flock)
            return session;
        // A status instead of a fault in the log: the caller retries while this node learns of the seal.
        throw new RpcException(new Status(StatusCode.Unavailable, "This node is not sealed with that uuid."));
    }
}
