using Crux.Plumbing;
using Grpc.Core;

namespace Crux.Store.Etcd;

/// <summary>etcd's services for the other nodes of a large flock. They pass each call on, over this node's one connection.</summary>
internal static class EtcdRelay
{
    private static Task<T> PassAsync<T>(
        GroupInfoSystem system,
        ServerCallContext context,
        Func<CallInvoker, CallOptions, Task<T>> call
    )
    {
        var connection = (system.Backend as EtcdBackend)?.Connection
            ?? throw new RpcException(new Status(StatusCode.Unavailable, "the flock's leader is still starting"));
        var options = new CallOptions(EtcdConnection.NeedsLeader, context.Deadline, context.CancellationToken);
        return connection.UseAsync(calls => call(calls, options), context.CancellationToken);
    }

    internal sealed class Keys(GroupInfoSystem system) : KV.KVBase
    {
        public override Task<EtcdTxnReply> Txn(EtcdTxn request, ServerCallContext context) =>
            PassAsync(system, context, (calls, options) =>
                new KV.KVClient(calls).TxnAsync(request, options).ResponseAsync
            );
    }

    internal sealed class Leases(GroupInfoSystem system) : Lease.LeaseBase
    {
        public override Task<EtcdLeaseReply> LeaseGrant(EtcdLease request, ServerCallContext context) =>
            PassAsync(system, context, (calls, options) =>
                new Lease.LeaseClient(calls).LeaseGrantAsync(request, options).ResponseAsync
            );
    }

    internal sealed class Watches(GroupInfoSystem system) : Etcd.Watch.WatchBase
    {
        public override Task Watch(
            IAsyncStreamReader<EtcdWatch> requestStream,
            IServerStreamWriter<EtcdWatchReply> responseStream,
            ServerCallContext context
        ) => PassAsync(system, context, async (calls, options) =>
            {
                using var call = new Etcd.Watch.WatchClient(calls).Watch(options);
                try
                {
                    await Loops.UntilFirstEndsAsync(
                        context.CancellationToken,
                        token => CopyAsync(requestStream, call.RequestStream, token),
                        token => CopyAsync(call.ResponseStream, responseStream, token)
                    );
                }
                catch (Exception problem) when (problem is IOException or InvalidOperationException)
                {
                    // One node has gone. That is no failure of the connection, which all others share.
                }
                return true;
            });

        private static async Task CopyAsync<T>(
            IAsyncStreamReader<T> from,
            IAsyncStreamWriter<T> to,
            CancellationToken cancellationToken
        )
        {
            while (await from.MoveNext(cancellationToken))
                await to.WriteAsync(from.Current, cancellationToken);
        }
    }
}
