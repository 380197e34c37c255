using System.Net.Sockets;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Store.Etcd;

/// <summary>
/// A node's way to etcd. In a large flock that is its connection to the leader, because etcd can't take thousands of handshakes at once.
/// </summary>
/// <remarks>Thread-safe. The leader passes calls on unchanged, so retries and receipts work as they do without it.</remarks>
/// <param name="maxClients">Up to so many nodes, each connects by itself.</param>
internal sealed class EtcdRoute(EtcdConnection connection, NodeContext node, int maxClients)
{
    private static readonly TimeSpan AttemptLimit = TimeSpan.FromSeconds(4);

    public EtcdConnection Connection => connection;

    private static DateTime Deadline => DateTime.UtcNow + AttemptLimit;

    public Task<EtcdTxnReply> TxnAsync(EtcdTxn txn, CancellationToken cancellationToken) =>
        UseAsync(
            calls =>
                new KV.KVClient(calls)
                    .TxnAsync(txn, EtcdConnection.NeedsLeader, Deadline, cancellationToken)
                    .ResponseAsync,
            cancellationToken
        );

    public Task<EtcdLeaseReply> GrantAsync(TimeSpan time, CancellationToken cancellationToken)
    {
        var lease = new EtcdLease { TtlSeconds = (long)time.TotalSeconds };
        return UseAsync(
            calls =>
                new Lease.LeaseClient(calls)
                    .LeaseGrantAsync(lease, EtcdConnection.NeedsLeader, Deadline, cancellationToken)
                    .ResponseAsync,
            cancellationToken
        );
    }

    /// <inheritdoc cref="EtcdConnection.UseAsync"/>
    public async Task<T> UseAsync<T>(Func<CallInvoker, Task<T>> call, CancellationToken cancellationToken)
    {
        var view = node.View.Current;
        if (view.Size <= maxClients || view.Leader == view.Self)
            return await connection.UseAsync(call, cancellationToken);
        if (view.Leader is not { } id || view.Find(id) is not { } leader)
        {
            var unsent = new SocketException((int)SocketError.HostUnreachable, "the flock has no leader to call it");
            throw new RpcException(new Status(StatusCode.Unavailable, unsent.Message, unsent));
        }
        try
        {
            return await call(node.Peers.Connect(leader));
        }
        catch (RpcException problem) when (NeedsOwnConnection(problem))
        {
            return await connection.UseAsync(call, cancellationToken);
        }
        catch (Exception problem)
            when (problem
                    is RpcException { StatusCode: StatusCode.Cancelled }
                        or InvalidOperationException
                        or OperationCanceledException
                        or IOException
            )
        {
            cancellationToken.ThrowIfCancellationRequested();
            // The node closes a channel when its member leaves the view.
            throw new RpcException(new Status(StatusCode.Unavailable, problem.Message));
        }
    }

    // The leader has no settings for etcd or an earlier release, or the answer is too large for a message between nodes.
    private static bool NeedsOwnConnection(RpcException problem) =>
        problem.StatusCode is StatusCode.Unimplemented or StatusCode.ResourceExhausted
        && !EtcdConnection.IsBusy(problem);
}
