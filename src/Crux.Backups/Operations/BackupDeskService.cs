using Crux.Backups.Sites;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Backups.Operations;

/// <summary>What <c>crux</c> calls on any node. No method returns a secret.</summary>
internal sealed class BackupDeskService(NodeContext node) : BackupDesk.BackupDeskBase
{
    public override Task<BackupState> GetState(BackupQuery request, ServerCallContext context) =>
        JobCalls.RefuseFailuresAsync(async () =>
            await JobCalls.ToLeader(node).GetStateAsync(request, cancellationToken: context.CancellationToken)
        );

    public override Task ListSnapshots(
        BackupQuery request,
        IServerStreamWriter<Snapshot> responseStream,
        ServerCallContext context
    ) =>
        JobCalls.RefuseFailuresAsync(async () =>
        {
            using var call = JobCalls
                .ToLeader(node)
                .ListSnapshots(request, cancellationToken: context.CancellationToken);
            await foreach (var snapshot in call.ResponseStream.ReadAllAsync(context.CancellationToken))
                await responseStream.WriteAsync(snapshot, context.CancellationToken);
            return true;
        });

    public override Task Run(BackupJob request, IServerStreamWriter<JobNews> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        return JobCalls.ServeAsync(responseStream, tell => JobCalls.FollowAsync(Start(), tell, token), token);

        AsyncServerStreamingCall<JobNews> Start() =>
            request.HasSetAttributes
                ? new BackupPeers.BackupPeersClient(
                    node.Peers.Connect(AttributeOrders.FindNode(node, request))
                ).RunHere(request, cancellationToken: token)
                : JobCalls.ToLeader(node).Run(request, cancellationToken: token);
    }
}
