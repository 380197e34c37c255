using Crux.Backups.Leader;
using Crux.Backups.Volumes;
using Grpc.Core;

namespace Crux.Backups.Operations;

/// <summary>What other nodes ask the leader, and what the leader asks a node.</summary>
internal sealed class BackupPeersService(BackupDriver driver, LocalJobs local) : BackupPeers.BackupPeersBase
{
    public override Task<BackupState> GetState(BackupQuery request, ServerCallContext context) =>
        JobCalls.RefuseFailuresAsync(() => driver.GetStateAsync(request, context.CancellationToken));

    public override Task Run(BackupJob request, IServerStreamWriter<JobNews> responseStream, ServerCallContext context) =>
        JobCalls.ServeAsync(responseStream, tell => driver.RunAsync(request, tell, context.CancellationToken), context.CancellationToken);

    public override Task<LocalVolumes> Inspect(BackupQuery request, ServerCallContext context) =>
        JobCalls.RefuseFailuresAsync(() => local.InspectAsync(request.Subject, context.CancellationToken));

    public override Task RunHere(BackupJob request, IServerStreamWriter<JobNews> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        return JobCalls.ServeAsync(responseStream, async tell => new() { Snapshot = await WorkAsync(tell) }, token);

        Task<Snapshot> WorkAsync(Action<JobNews> tell) =>
            request.HasRestore ? local.RestoreAsync(request.Restore.Memory, tell, token) : local.SnapshotAsync(request.Snapshot, tell, token);
    }
}
