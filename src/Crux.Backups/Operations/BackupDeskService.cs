using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Backups.Operations;

/// <summary>What <c>crux</c> calls on any node. No method returns a secret.</summary>
internal sealed class BackupDeskService(NodeContext node, TargetStore targets) : BackupDesk.BackupDeskBase
{
    public override Task<BackupState> GetState(BackupQuery request, ServerCallContext context) => JobCalls.RefuseFailuresAsync(
        async () => await JobCalls.ToLeader(node).GetStateAsync(request, cancellationToken: context.CancellationToken));

    public override async Task ListSnapshots(BackupQuery request, IServerStreamWriter<Snapshot> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        var inventory = await JobCalls.RefuseFailuresAsync(async () =>
        {
            var restic = await targets.OpenAsync(token);
            await restic.ProbeAsync(token);
            return await restic.ListAsync(token);
        });
        foreach (var snapshot in inventory.Complete.Where(it => BackupScopes.Matches(request, it.Subject)))
            await responseStream.WriteAsync(snapshot, token);
    }

    public override Task Run(BackupJob request, IServerStreamWriter<JobNews> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        return JobCalls.ServeAsync(
            responseStream, tell => JobCalls.FollowAsync(JobCalls.ToLeader(node).Run(request, cancellationToken: token), tell, token), token);
    }
}
