using Crux.Backups.Leader;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Sites;
using Crux.Backups.Volumes;
using Crux.Node.Systems;
using Grpc.Core;

namespace Crux.Backups.Operations;

/// <summary>What other nodes ask the leader, and what the leader asks a node.</summary>
internal sealed class BackupPeersService(NodeContext node, TargetStore targets, BackupDriver driver, LocalJobs local)
    : BackupPeers.BackupPeersBase
{
    public override Task<BackupState> GetState(BackupQuery request, ServerCallContext context) =>
        JobCalls.RefuseFailuresAsync(() => driver.GetStateAsync(request, context.CancellationToken));

    public override async Task ListSnapshots(
        BackupQuery request,
        IServerStreamWriter<Snapshot> responseStream,
        ServerCallContext context
    )
    {
        var token = context.CancellationToken;
        var inventory = await JobCalls.RefuseFailuresAsync(async () =>
        {
            var restic = await targets.OpenForReadingAsync(token);
            await restic.ProbeAsync(token);
            return await restic.ListAsync(token);
        });
        foreach (var snapshot in inventory.Complete.Where(it => BackupScopes.Matches(request, it.Subject)))
            await responseStream.WriteAsync(snapshot, token);
    }

    public override Task<LockHolders> FindHolders(RepositoryLocks request, ServerCallContext context) =>
        Task.FromResult(
            new LockHolders { Holders = { request.Locks.Select(held => LocalLocks.FindHolder(held, local.IsBusy)) } }
        );

    public override Task Run(BackupJob request, IServerStreamWriter<JobNews> responseStream, ServerCallContext context)
    {
        var token = context.CancellationToken;
        return JobCalls.ServeAsync(
            responseStream,
            tell => driver.RunAsync(request, SnapshotCause.Command, tell, token),
            token
        );
    }

    public override Task Tunnel(
        IAsyncStreamReader<TunnelPart> requestStream,
        IServerStreamWriter<TunnelPart> responseStream,
        ServerCallContext context
    ) =>
        JobCalls.RefuseFailuresAsync(async () =>
        {
            await driver.Nodes.ServeTunnelAsync(
                PeerCaller.Of(context),
                requestStream,
                responseStream,
                context.CancellationToken
            );
            return true;
        });

    public override Task RunOnVolumes(
        VolumeJob request,
        IServerStreamWriter<JobNews> responseStream,
        ServerCallContext context
    )
    {
        var token = context.CancellationToken;
        return JobCalls.ServeAsync(
            responseStream,
            tell => local.RunAsync(PeerCaller.Of(context), request, tell, token),
            token
        );
    }

    public override Task<LocalVolumes> Inspect(BackupQuery request, ServerCallContext context) =>
        JobCalls.RefuseFailuresAsync(() =>
            local.InspectAsync(new(request.Subject, request.Paths), context.CancellationToken)
        );

    public override Task RunHere(
        BackupJob request,
        IServerStreamWriter<JobNews> responseStream,
        ServerCallContext context
    )
    {
        var token = context.CancellationToken;
        return JobCalls.ServeAsync(responseStream, WorkAsync, token);

        Task<JobNews> WorkAsync(Action<JobNews> tell) =>
            request.HasSetAttributes
                ? AttributeOrders.ObeyAsync(node, request, token)
                : throw new BackupException(
                    $"{node.Facts.Name} runs another release than the leader. See 'crux members'."
                );
    }
}
