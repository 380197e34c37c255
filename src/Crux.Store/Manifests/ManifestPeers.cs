using Crux.Node.Systems;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Manifests;

/// <summary>Calls the manifest service of other nodes.</summary>
internal sealed class ManifestPeers(NodeContext node)
{
    public static readonly TimeSpan ShortLimit = TimeSpan.FromSeconds(5),
        LeaderLimit = TimeSpan.FromSeconds(20);

    /// <exception cref="SecretException">There is none.</exception>
    public NodeId Leader =>
        node.View.Current is { Grade: LeaderGrade.Fenced, Leader: { } leader }
            ? leader
            : throw new SecretException(
                "Secrets need an elected leader, and the flock has none now. See 'crux leader'."
            );

    /// <exception cref="SecretException">This node does not lead.</exception>
    public void DemandLeadership()
    {
        if (Leader != node.Facts.Id)
            throw new SecretException("The flock's leader has just changed. Try again.");
    }

    /// <exception cref="SecretException">The node refused or did not answer.</exception>
    public async Task<T> CallAsync<T>(
        NodeId id,
        Func<ManifestPeer.ManifestPeerClient, CallOptions, AsyncUnaryCall<T>> start,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        var member = node.View.Current.Find(id)
            ?? throw new SecretException($"Node {id} is not in this node's view. Try again, or see 'crux doctor'.");
        try
        {
            using var call = start(
                new(node.Peers.Connect(member)),
                new CallOptions(deadline: DateTime.UtcNow + limit, cancellationToken: cancellationToken)
            );
            return await call;
        }
        catch (Exception problem)
            when (problem is RpcException or ObjectDisposedException or OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new SecretException(
                problem switch
                {
                    RpcException { StatusCode: StatusCode.FailedPrecondition } refusal => refusal.Status.Detail,
                    _ =>
                        $"Node {member.Name} did not answer a call about secrets. Try again, or see 'crux doctor {member.Name}'.",
                }
            );
        }
    }

    /// <summary>A short call; null if it failed.</summary>
    public async Task<T?> TryCallAsync<T>(
        NodeId id,
        Func<ManifestPeer.ManifestPeerClient, CallOptions, AsyncUnaryCall<T>> start,
        CancellationToken cancellationToken
    )
        where T : class
    {
        try
        {
            return await CallAsync(id, start, ShortLimit, cancellationToken);
        }
        catch (SecretException)
        {
            return null;
        }
    }
}
