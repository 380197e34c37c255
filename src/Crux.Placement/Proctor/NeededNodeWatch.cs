using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Membership;
using Crux.Node.Systems;
using Crux.Scheduling.Replication;
using Crux.Services;
using Crux.Store;

namespace Crux.Placement.Proctor;

/// <summary>
/// Waives the long probation of an evicted node that holds a lease, a single worker or a copy of a volume.
/// That probation would outlast the lease, have the worker run twice, or leave the volume with one copy.
/// </summary>
/// <remarks>Each member keeps a node out by itself, so this runs on all. It reads group info only after each repeated eviction.</remarks>
internal sealed class NeededNodeWatch(NodeContext node, IGroupInfo info)
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private IReadOnlyList<KeptOut> _judged = [];

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await foreach (var _ in node.View.WatchAsync(cancellationToken))
        {
            while (!await TryJudgeAsync(cancellationToken))
                await Task.Delay(Pause + Stagger.RetryDelayOf(node.View.Current), node.Clock.Time, cancellationToken);
            await Task.Delay(Pause, node.Clock.Time, cancellationToken);
        }
    }

    private async Task<bool> TryJudgeAsync(CancellationToken cancellationToken)
    {
        try
        {
            var keptOut = (await node.Orders.LookAsync(cancellationToken)).KeptOut;
            var open = keptOut.Except(_judged).Where(it => it.Id is not null).ToList();
            var holders = open.Count == 0 ? [] : await ListHoldersAsync(open, cancellationToken);
            foreach (var holder in open.Where(it => holders.Contains(it.Id!.Value)))
                await node.Orders.NoteNeededAsync(holder.Address, cancellationToken);
            _judged = keptOut;
            return true;
        }
        catch (Exception problem) when (problem is GroupInfoException or InvalidOperationException)
        {
            return false;
        }
    }

    private async Task<HashSet<NodeId>> ListHoldersAsync(List<KeptOut> evicted, CancellationToken cancellationToken)
    {
        // All members see an eviction at the same moment.
        await Task.Delay(Stagger.RetryDelayOf(node.View.Current), node.Clock.Time, cancellationToken);
        var sets = IntentSnapshot.Of(await info.ListAsync(IntentKeys.Replicas, cancellationToken)).Replicas.Values;
        var holders = sets.Where(set => set.IsLive)
            .SelectMany(set => (NodeId[])[set.PrimaryNode, set.SecondaryNode])
            .ToHashSet();
        foreach (var id in evicted.Select(it => it.Id!.Value))
        {
            var listing = await info.ListAsync(IntentKeys.Nodes + id, cancellationToken);
            if (IntentSnapshot.Of(listing).Nodes.GetValueOrDefault(id) is { Needed: true })
                holders.Add(id);
        }
        return holders;
    }
}
