using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Volumes;
using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Node.Systems;
using Crux.Placement.Operations;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Volumes;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Backups.Leader;

/// <summary>Has a node restore a snapshot, and then binds the volumes to it.</summary>
internal sealed class RestoreJob(
    NodeContext node,
    IGroupInfo info,
    TargetStore targets,
    PartStore parts,
    NodeJobs nodes,
    Action<JobNews> tell
)
{
    private const int MaxAttempts = 8;

    private static readonly TimeSpan InspectLimit = TimeSpan.FromSeconds(20);

    private readonly IntentReader _reader = new(node, info);

    public async Task<JobNews> RunAsync(BackupJob job, CancellationToken cancellationToken)
    {
        var (order, _) = await RestoreOrders.CheckAsync(node, job.Restore.Memory, cancellationToken);
        var to = JobCalls.FindLive(node, NodeId.Read(order.NodeId.Span))
            ?? throw new BackupException("That node is away. Name another with --to.");
        var restic = await targets.OpenForReadingAsync(cancellationToken);
        await using var session = await nodes.OpenAsync(restic, mayAdd: false, cancellationToken);
        var inventory = await restic.ListAsync(cancellationToken);
        var snapshot = RestoreOrders.Find(inventory, order);
        await DemandReplaceableAsync(
            await _reader.ReadCatalogAsync(cancellationToken),
            order,
            snapshot,
            to,
            cancellationToken
        );
        var rawLinks = ByteString.CopyFrom(await restic.ReadRawLinksAsync(snapshot, cancellationToken));
        var request = new VolumeJob
        {
            Restore = job.Restore,
            Restored = snapshot,
            RawLinks = rawLinks,
        };
        var result = await nodes.RunAsync(session, to, request, tell, cancellationToken);
        await BindAsync(order, snapshot, to, result, cancellationToken);
        await parts.MatchAsync([order.Owner], inventory, cancellationToken);
        var now = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
        await parts.ChangeAsync(BackupKeys.Restore, record => record.SuccessUnixMs = now, cancellationToken);
        return result;
    }

    // The new node checks its own copy. This is about one on another node, which would no longer count.
    private async Task DemandReplaceableAsync(
        Catalog catalog,
        RestoreOrder order,
        Snapshot snapshot,
        Member to,
        CancellationToken cancellationToken
    )
    {
        var intent = catalog.Intent;
        if (intent.Moves.GetValueOrDefault(order.Owner)?.IsUnderWay() == true && !order.IsLost)
            throw new BackupException(
                $"The volumes of {order.Owner} are moving. Wait for that, or cancel it with 'crux volume move'."
            );
        var restored = MountRules.Match(catalog, order.Owner, snapshot.Volumes).Values.Select(mount => mount.Source);
        foreach (var ofNode in BindingsInUse(catalog, order.Owner).Select(it => it.Binding).GroupBy(VolumeBook.NodeOf))
        {
            if (ofNode.Key == to.Id)
                continue;
            var name = ofNode.First().Node;
            var paths = ofNode.Where(it => it is { Created: true, Path.Length: > 0 }).Select(it => it.Path).ToList();
            var present = JobCalls.FindLive(node, ofNode.Key) is { } home ? await InspectAsync(home, paths) : null;
            present?.FilledPaths.AddRange(paths);
            if (RestoreRules.FindRefusal(order, name, present, snapshot.Volumes) is { } refusal)
                throw new BackupException(refusal);
            if (present is not null && paths.Except(restored).FirstOrDefault() is { } left)
                throw new BackupException(
                    $"The snapshot lacks {left}, so the instance would lose what {name} has there. Restore it on {name}."
                );
        }

        async Task<LocalVolumes> InspectAsync(Member home, List<string> paths) =>
            await new BackupPeers.BackupPeersClient(node.Peers.Connect(home)).InspectAsync(
                new() { Subject = order.Owner, Paths = { paths } },
                deadline: DateTime.UtcNow + InspectLimit,
                cancellationToken: cancellationToken
            );
    }

    // A mount keeps its binding when the service no longer has it.
    private static IEnumerable<(VolumeId Id, VolumeBinding Binding)> BindingsInUse(Catalog catalog, string owner)
    {
        var listed = SiteSubjects.ServiceOf(catalog, owner) is { } service
            ? catalog.Intent.BindingMountsOf(service)
            : null;
        var mounts = MountRules
            .BindingsOf(catalog.Intent, owner)
            .Where(it => listed?.Exists(mount => mount.Name == it.Id.Name) != false);
        return SiteSubjects.BindingsOf(catalog.Intent, owner).Concat(mounts);
    }

    // Returns the writes that bind the instance to the node that has got the snapshot, and what the operator should know of them.
    private static (List<InfoWrite> Writes, List<string> Warnings) Bind(
        Catalog catalog,
        RestoreOrder order,
        Snapshot snapshot,
        Member to
    )
    {
        var owner = order.Owner;
        var binding = new VolumeBinding
        {
            Version = VolumeBook.Version,
            NodeId = order.NodeId,
            Node = to.Name,
            Created = true,
            // The bindings are written after this revision, and so after each run that it knows of.
            RestoredAt = catalog.Intent.Revision + 1,
            SnapshotUnixMs = snapshot.UnixMs,
        };
        var mounts = MountRules.Match(catalog, owner, snapshot.Volumes);
        var volumes = snapshot.Volumes.Except(mounts.Keys).ToList();
        var lacking = SiteSubjects.BindingsOf(catalog.Intent, owner).Select(it => it.Id.Name).Except(volumes).ToList();
        var stranded = BindingsInUse(catalog, owner)
            .Where(it =>
                it.Binding.Path.Length > 0
                && it.Binding.NodeId != order.NodeId
                && mounts.Values.All(mount => mount.Name != it.Id.Name)
            )
            .ToList();
        List<InfoWrite> writes =
        [
            .. volumes.Select(name => new InfoWrite($"{IntentKeys.Volumes}{owner}.{name}", binding.ToByteArray())),
            .. lacking.Select(name => new InfoWrite($"{IntentKeys.Volumes}{owner}.{name}", null)),
            .. mounts.Values.Select(mount => new InfoWrite(
                $"{IntentKeys.Mounts}{owner}.{mount.Name}",
                new VolumeBinding(binding) { Path = mount.Source }.ToByteArray()
            )),
            // Proctor binds nothing during the hold that follows the restore of a site, so the instance would not start.
            .. stranded.Select(it => new InfoWrite(
                IntentKeys.Mounts + it.Id,
                new VolumeBinding(binding)
                {
                    Path = it.Binding.Path,
                    Created = false,
                    RestoredAt = 0,
                    SnapshotUnixMs = 0,
                }.ToByteArray()
            )),
            new(IntentKeys.Moves + owner, null),
        ];
        List<string> warnings =
        [
            .. lacking.Select(name => $"The snapshot lacks {owner}.{name}, so that volume starts empty."),
            .. stranded.Select(it =>
                $"The snapshot lacks {it.Binding.Path}, so the instance gets whatever {to.Name} has there."
            ),
            .. volumes
                .Where(MountLine.IsName)
                .Select(name => $"{owner} has no such mount, so {name} is now a volume of that name."),
        ];
        return (writes, [.. warnings, .. DescribeUndoneJobs(catalog, writes)]);
    }

    private static IEnumerable<string> DescribeUndoneJobs(Catalog catalog, List<InfoWrite> writes)
    {
        var after = catalog.Intent.After(new InfoBatch(catalog.Intent.Revision + 1, writes));
        return catalog
            .Effective.Where(it => it.IsJob && RestoredData.Of(it, after).IsUndone)
            .Where(job => !RestoredData.Of(job, catalog.Intent).IsUndone)
            .Select(job =>
                $"The job {job.Name} has finished after this snapshot, and runs again when the data is in use. "
                + $"To stay with an earlier version, first run 'crux rollback {job.List}'."
            );
    }

    // Only now that the data is in place: an instance starts as soon as its binding names a node that has the volumes.
    private async Task BindAsync(
        RestoreOrder order,
        Snapshot snapshot,
        Member to,
        JobNews result,
        CancellationToken cancellationToken
    )
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // The old node may have returned meanwhile.
            var catalog = await _reader.ReadCatalogAsync(cancellationToken);
            var intent = catalog.Intent;
            await DemandReplaceableAsync(catalog, order, snapshot, to, cancellationToken);
            var bound = BindingsInUse(catalog, order.Owner).ToList();
            var (writes, warnings) = Bind(catalog, order, snapshot, to);
            var unchanged = writes.ConvertAll(write => new InfoCondition(write.Key, intent.RevisionOf(write.Key)));
            // So that a write which proctor has prepared from the old bindings fails.
            writes.Add(new(IntentKeys.RolloutsLock, []));
            if (!(await info.CommitAsync(new(unchanged, writes), cancellationToken)).Succeeded)
                continue;
            result.Warnings.AddRange(warnings);
            if (
                bound.Exists(it =>
                    VolumeBook.NodeOf(it.Binding) != to.Id
                    && JobCalls.FindLive(node, VolumeBook.NodeOf(it.Binding)) is not null
                )
            )
                result.Warnings.Add(
                    $"Any earlier data stays on {bound[0].Binding.Node} as an orphan. See 'crux volume ls'."
                );
            return;
        }
        throw new BackupException(
            $"The data is on {to.Name}, but the bindings of {order.Owner} kept changing. See 'crux volume ls'."
        );
    }
}
