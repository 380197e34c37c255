using Crux.Backups.Repository;
using Crux.Backups.Rules;
using Crux.Backups.Volumes;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Placement.Operations;
using Crux.Scheduling.Volumes;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Backups.Leader;

/// <summary>Has a node restore a snapshot, and then binds the volumes to it.</summary>
internal sealed class RestoreJob(NodeContext node, TargetStore targets, PartStore parts, NodeJobs nodes, Action<JobNews> tell)
{
    private const int MaxAttempts = 8;

    private static readonly TimeSpan InspectLimit = TimeSpan.FromSeconds(20);

    private readonly IntentReader _reader = new(node);

    public async Task<JobNews> RunAsync(BackupJob job, CancellationToken cancellationToken)
    {
        var (order, _) = await RestoreOrders.CheckAsync(node, job.Restore.Memory, cancellationToken);
        var to = JobCalls.FindLive(node, NodeId.Read(order.NodeId.Span)) ?? throw new BackupException("That node is away. Name another with --to.");
        var restic = await targets.OpenForReadingAsync(cancellationToken);
        await using var session = await nodes.OpenAsync(restic, mayAdd: false, cancellationToken);
        var inventory = await restic.ListAsync(cancellationToken);
        var snapshot = RestoreOrders.Find(inventory, order);
        await DemandReplaceableAsync(await _reader.ReadAsync(cancellationToken), order, snapshot, to, cancellationToken);
        var rawLinks = ByteString.CopyFrom(await restic.ReadRawLinksAsync(snapshot, cancellationToken));
        var request = new VolumeJob { Restore = job.Restore, Restored = snapshot, RawLinks = rawLinks };
        var result = await nodes.RunAsync(session, to, request, tell, cancellationToken);
        await BindAsync(order, snapshot, to, result, cancellationToken);
        await parts.MatchAsync([order.Owner], inventory, cancellationToken);
        return result;
    }

    // The new node checks its own copy. This is about one on another node, which would no longer count.
    private async Task DemandReplaceableAsync(
        IntentSnapshot intent, RestoreOrder order, Snapshot snapshot, Member to, CancellationToken cancellationToken)
    {
        if (intent.Moves.GetValueOrDefault(order.Owner)?.IsUnderWay() == true && !order.IsLost)
            throw new BackupException($"The volumes of {order.Owner} are moving. Wait for that, or cancel it with 'crux volume move'.");
        foreach (var binding in SiteSubjects.BindingsOf(intent, order.Owner).Select(it => it.Binding).DistinctBy(VolumeBook.NodeOf))
        {
            if (VolumeBook.NodeOf(binding) == to.Id)
                continue;
            var present = JobCalls.FindLive(node, VolumeBook.NodeOf(binding)) is { } home
                ? await new BackupPeers.BackupPeersClient(node.Peers.Connect(home))
                    .InspectAsync(new() { Subject = order.Owner }, deadline: DateTime.UtcNow + InspectLimit, cancellationToken: cancellationToken)
                : null;
            if (RestoreRules.FindRefusal(order, binding.Node, present, snapshot.Volumes) is { } refusal)
                throw new BackupException(refusal);
        }
    }

    // Only now that the data is in place: an instance starts as soon as its binding names a node that has the volumes.
    private async Task BindAsync(RestoreOrder order, Snapshot snapshot, Member to, JobNews result, CancellationToken cancellationToken)
    {
        var binding = new VolumeBinding { Version = VolumeBook.Version, NodeId = order.NodeId, Node = to.Name, Created = true }.ToByteArray();
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            // The old node may have returned meanwhile.
            var intent = await _reader.ReadAsync(cancellationToken);
            await DemandReplaceableAsync(intent, order, snapshot, to, cancellationToken);
            var bound = SiteSubjects.BindingsOf(intent, order.Owner).ToList();
            var lacking = bound.Select(it => it.Id.Name).Except(snapshot.Volumes).ToList();
            List<InfoWrite> writes =
            [
                .. snapshot.Volumes.Select(name => new InfoWrite($"{IntentKeys.Volumes}{order.Owner}.{name}", binding)),
                .. lacking.Select(name => new InfoWrite($"{IntentKeys.Volumes}{order.Owner}.{name}", null)),
                new(IntentKeys.Moves + order.Owner, null),
            ];
            var unchanged = writes.ConvertAll(write => new InfoCondition(write.Key, intent.RevisionOf(write.Key)));
            // So that a write which proctor has prepared from the old bindings fails.
            writes.Add(new(IntentKeys.RolloutsLock, []));
            if (!(await node.Get<IGroupInfo>().CommitAsync(new(unchanged, writes), cancellationToken)).Succeeded)
                continue;
            result.Warnings.AddRange(lacking.Select(name => $"The snapshot lacks {order.Owner}.{name}, so that volume starts empty."));
            if (bound.Exists(it => VolumeBook.NodeOf(it.Binding) != to.Id && JobCalls.FindLive(node, VolumeBook.NodeOf(it.Binding)) is not null))
                result.Warnings.Add($"Any earlier data stays on {bound[0].Binding.Node} as an orphan. See 'crux volume ls'.");
            return;
        }
        throw new BackupException($"The data is on {to.Name}, but the bindings of {order.Owner} kept changing. See 'crux volume ls'.");
    }
}
