using Crux.Node.Systems;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Calls;

/// <summary>Group info's service for other nodes.</summary>
internal sealed class InfoPeerService(GroupInfoSystem system) : InfoPeer.InfoPeerBase
{
    public override Task<Delivered> Deliver(RaftBatch request, ServerCallContext context) => Task.FromResult(SessionOf(request.Flock).Deliver(PeerCaller.Of(context), request));

    public override async Task Ask(Request request, IServerStreamWriter<Reply> responseStream, ServerCallContext context)
    {
        var reply = system.Session is { } session && session.Peers.Flock == request.Flock
            ? await session.AskAsync(request, context.CancellationToken)
            : new Reply { Code = ReplyCode.NotLeader };
        await ReplyStream.WriteAsync(reply, responseStream, context.CancellationToken);
    }

    public override Task<Location> Locate(LocateRequest request, ServerCallContext context) => Task.FromResult(SessionOf(request.Flock).Locate(request.Known));

    public override Task<Keeper> Enlist(EnlistRequest request, ServerCallContext context) => SessionOf(request.Flock).EnlistAsync(context.CancellationToken);

    public override Task<Agreement> Agree(Proposal request, ServerCallContext context) => SessionOf(request.Flock).AgreeAsync(request, context.CancellationToken);

    private InfoSession SessionOf(ByteString flock)
    {
        if (system.Session is { } session && session.Peers.Flock == flock)
            return session;
        // A status instead of a fault in the log: the caller retries while this node learns of the seal.
        throw new RpcException(new Status(StatusCode.Unavailable, "This node is not sealed with that uuid."));
    }
}
