using Crux.Node.Systems;
using Crux.Store.Wire;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Store.Discovery;

/// <summary>Calls group info on other nodes. Every failure other than the caller's cancellation is an <see cref="RpcException"/>.</summary>
internal sealed class InfoPeers(NodeContext context, ByteString flock, BirthStore births)
{
    /// <summary>The limit on a short call.</summary>
    public static readonly TimeSpan CallLimit = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan SeekPause = TimeSpan.FromSeconds(1);

    private Instant _seekAt;

    /// <summary>The flock's uuid.</summary>
    public ByteString Flock => flock;

    public GroupSnapshot View => context.View.Current;

    public static NodeId IdOf(Keeper keeper) =>
        keeper.Node.Length == NodeId.SizeBytes ? NodeId.Read(keeper.Node.Span) : default;

    /// <summary>Whether a call failed before anything was sent.</summary>
    public static bool IsUnconnected(RpcException problem) =>
        problem.Status.DebugException
            is HttpRequestException
            {
                HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.SecureConnectionError
            };

    /// <summary>A keeper's node; null if it is not in the view. In a large flock this starts to fetch its key.</summary>
    public Member? Find(Keeper keeper)
    {
        var (view, id) = (View, IdOf(keeper));
        if (view.MayBeUnnamed(id) && context.Clock.Now() >= _seekAt)
        {
            _seekAt = context.Clock.Now() + SeekPause;
            var hosts = (births.Roster?.Keepers ?? [])
                .Append(keeper)
                .Select(it => NetAddress.TryParse(it.Address, out var address) ? address : default)
                .Where(it => it != default);
            context.Peers.Seek([.. hosts.Distinct()], everybody: false);
        }
        return view.Find(id);
    }

    /// <summary>Whether the flock's view says that a keeper's node is away.</summary>
    public bool IsAway(Keeper keeper) =>
        View is var view && view.Find(IdOf(keeper))?.Status != MemberStatus.Alive && !view.MayBeUnnamed(IdOf(keeper));

    /// <summary>The live member that has the name of a keeper whose node has left the view; null if there is none.</summary>
    public Member? FindSuccessor(Keeper keeper) =>
        View is var view && view.Find(IdOf(keeper)) is null && !view.MayBeUnnamed(IdOf(keeper))
            ? view.Members.FirstOrDefault(member => member.Name == keeper.Name && member.Status == MemberStatus.Alive)
            : null;

    /// <exception cref="ObjectDisposedException">The node is stopping.</exception>
    public CallInvoker Connect(Member member) => context.Peers.Connect(member);

    public Task<Location> LocateAsync(Member member, CancellationToken cancellationToken)
    {
        var request = new LocateRequest
        {
            Flock = flock,
            Known = new Location { Birth = births.Birth, Roster = births.Roster },
        };
        return CallAsync(member, (client, call) => client.LocateAsync(request, call), CallLimit, cancellationToken);
    }

    public Task<Keeper> EnlistAsync(Member member, CancellationToken cancellationToken) =>
        CallAsync(
            member,
            (client, call) =>
                client.EnlistAsync(
                    new EnlistRequest { Flock = flock, Store = births.Birth?.Store ?? ByteString.Empty },
                    call
                ),
            CallLimit,
            cancellationToken
        );

    public Task<Reply> AskAsync(Member member, Request request, TimeSpan limit, CancellationToken cancellationToken) =>
        GuardAsync(
            member,
            async (client, options) =>
            {
                using var call = client.Ask(request, options);
                var reply = new Reply();
                while (await call.ResponseStream.MoveNext(cancellationToken))
                    reply.MergeFrom(call.ResponseStream.Current);
                return reply;
            },
            limit,
            cancellationToken
        );

    public Task<T> CallAsync<T>(
        Member member,
        Func<InfoPeer.InfoPeerClient, CallOptions, AsyncUnaryCall<T>> start,
        TimeSpan limit,
        CancellationToken cancellationToken
    ) =>
        GuardAsync(
            member,
            async (client, options) =>
            {
                using var call = start(client, options);
                return await call;
            },
            limit,
            cancellationToken
        );

    private async Task<T> GuardAsync<T>(
        Member member,
        Func<InfoPeer.InfoPeerClient, CallOptions, Task<T>> call,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await call(
                new InfoPeer.InfoPeerClient(context.Peers.Connect(member)),
                new CallOptions(deadline: DateTime.UtcNow + limit, cancellationToken: cancellationToken)
            );
        }
        catch (Exception problem)
            when (problem is RpcException or ObjectDisposedException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (problem is RpcException)
                throw;
            // The node closes a channel when its member leaves the view.
            throw new RpcException(new Status(StatusCode.Unavailable, problem.Message));
        }
    }
}
