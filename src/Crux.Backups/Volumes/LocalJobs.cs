using System.Collections.Concurrent;
using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Contracts.Instances;
using Crux.Launcher.Disks;
using Crux.Launcher.Launching;
using Crux.Linux;
using Crux.Node.Systems;
using Crux.Picket.Hosting;
using Crux.Picket.Volumes;
using Crux.Placement.Dean;
using Crux.Placement.Operations;
using Crux.Store;

namespace Crux.Backups.Volumes;

/// <summary>The snapshots and restores that the leader asks of this node.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class LocalJobs(NodeContext node, IGroupInfo info, PicketSystem picket, TargetStore targets)
{
    /// <summary>An order that was signed longer ago is refused, so that no node can keep one for later.</summary>
    private static readonly TimeSpan OrderLimit = TimeSpan.FromMinutes(15);

    private readonly ConcurrentDictionary<string, bool> _busy = [];
    private readonly IncomingCopies _copies = new(node, picket);

    /// <summary>Whether a confined restic may be running.</summary>
    public bool IsBusy => !_busy.IsEmpty;

    public async Task<LocalVolumes> InspectAsync(StorageUse storage, CancellationToken cancellationToken)
    {
        picket.Link.Demand();
        await picket.Link.WhenAsync(1, cancellationToken);
        var users = new SnapshotAccess(picket).UsersOf(storage).ToList();
        return new()
        {
            Names = { VolumesOf(storage.Owner).Select(it => it.Name) },
            InUse = users.Count > 0,
            Users = { users },
        };
    }

    public async Task<JobNews> RunAsync(
        NodeId caller,
        VolumeJob job,
        Action<JobNews> tell,
        CancellationToken cancellationToken
    )
    {
        // The caller gets the data, and names the password.
        if (ProctorLink.LeaderOf(node.View.Current) is not { } leader || leader.Id != caller)
            throw new BackupException($"{node.Facts.Name} follows another leader. Try again.");
        await targets.DemandAsync(cancellationToken);
        DemandTools();

        // On a connection of its own, because data that a slow bucket has yet to take would hold up the node's other calls.
        var separate = node.Peers.OpenSeparate(leader);
        using var connection = separate.Connection;
        await using var relay = new LeaderRelay(new(separate.Invoker), job.Token);
        var restic = new ConfinedRestic(relay, job);
        return job.HasRestore
            ? await RestoreAsync(restic, job, tell, cancellationToken)
            : await AloneAsync(job.Snapshot, () => SnapshotAsync(restic, job.Snapshot, tell, cancellationToken));
    }

    public Task SettleLeftoversAsync(CancellationToken stopping) =>
        _copies?.SettleLeftoversAsync(stopping) ?? Task.CompletedTask;

    private async Task<JobNews> SnapshotAsync(
        ConfinedRestic restic,
        string owner,
        Action<JobNews> tell,
        CancellationToken cancellationToken
    )
    {
        var names = (await InspectAsync(new(owner, []), cancellationToken)).Names;
        // From the signed list, and not from the leader: it may name a command.
        var catalog = await new IntentReader(node, info).ReadCatalogAsync(cancellationToken);
        var bound = SiteSubjects
            .BindingsOf(catalog.Intent, owner)
            .Where(it => it.Binding.Created)
            .Select(it => it.Id.Name)
            .ToList();
        var mounts = MountRules.SavedOf(catalog, owner);
        DemandMountSupport(mounts);
        if (bound.Count + mounts.Count == 0 || bound.Except(names).Any() || VolumesOf(owner).Any(it => it.IsSealed))
            throw new BackupException(
                $"A volume of {owner} is missing on {node.Facts.Name}, or is moving. See 'crux volume ls'."
            );

        var settings = new FolderSettings(catalog, owner);
        var volumes = ShellOn(
            new()
            {
                Owner = owner,
                Names = { names.Union(mounts.Keys) },
                Mounts = { mounts },
            }
        );
        var taker = new SnapshotTaker(picket, _copies!, restic, volumes, tell);
        return await taker.TakeAsync(settings, await targets.GetFlockAsync(cancellationToken), cancellationToken);
    }

    private async Task<JobNews> RestoreAsync(
        ConfinedRestic restic,
        VolumeJob job,
        Action<JobNews> tell,
        CancellationToken cancellationToken
    )
    {
        var (order, signer) = await RestoreOrders.CheckAsync(node, job.Restore.Memory, cancellationToken);
        if (!order.NodeId.Span.SequenceEqual(node.Facts.Id.ToArray()))
            throw new BackupException("The restore is meant for another node.");
        if (job.Restored is not { } snapshot || snapshot.Id != order.Snapshot || snapshot.Subject != order.Subject)
            throw new BackupException("The restore is meant for another snapshot.");
        if ((node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds() - order.SignedUnixMs) > OrderLimit.TotalMilliseconds)
            throw new BackupException(
                $"By the clock of {node.Facts.Name}, the restore was signed over {OrderLimit.TotalMinutes} minutes ago. Try again."
            );
        new BackupReporter(node.Loggers).Restoring(signer, order.Snapshot, order.Owner);

        return await AloneAsync(order.Owner, async () =>
        {
            var mounts = MountRules.DestinationsOf(
                await new IntentReader(node, info).ReadCatalogAsync(cancellationToken),
                order,
                snapshot.Volumes
            );
            DemandMountSupport(mounts);
            var volumes = ShellOn(new() { Owner = order.Owner, Names = { snapshot.Volumes } }) with
            {
                Bytes = snapshot.Bytes,
            };
            var restore = new LocalRestore(order, volumes, mounts, InspectAsync);
            await restore.DemandAllowedAsync(cancellationToken);
            await RestoreOrders.AuditAsync(node, info, job.Restore.Memory, signer, cancellationToken);

            tell(new() { Step = $"{BackupKeys.RestoringStep} {DiskText.Size(snapshot.Bytes)} on {node.Facts.Name}" });
            var writesHoles = await ConfinedRestic.WritesHolesAsync(node.Facts.Name, cancellationToken);
            return await restore.RunAsync(_copies!, new(restic, job, writesHoles), cancellationToken);
        });
    }

    private ConfinedShell ShellOn(VolumeRun volumes) => new(new(picket), volumes, node.Clock.Time, node.Facts.Name);

    private void DemandMountSupport(Dictionary<string, string> mounts)
    {
        if (mounts.Count > 0 && new SnapshotAccess(picket).MountRefusal is { } refusal)
            throw new BackupException($"{node.Facts.Name} can't save or restore mounts. {refusal}");
    }

    private void DemandTools()
    {
        if (Spawner.FindTool(Restic.Program) is null)
            throw new BackupException($"restic is missing on {node.Facts.Name}. Run 'apt-get install restic' there.");
    }

    private IEnumerable<(string Name, bool IsSealed)> VolumesOf(string owner)
    {
        foreach (var volume in picket.Last.Volumes)
        {
            if (VolumeId.TryParse(volume.Id, out var id) && id.Owner == owner)
                yield return (id.Name, volume.Seal != 0);
        }
    }

    private async Task<JobNews> AloneAsync(string owner, Func<Task<JobNews>> work)
    {
        if (!_busy.TryAdd(owner, true))
            throw new BackupException($"{node.Facts.Name} is still at a snapshot or a restore of {owner}. Try again.");
        try
        {
            return await work();
        }
        finally
        {
            _busy.TryRemove(owner, out _);
        }
    }
}
