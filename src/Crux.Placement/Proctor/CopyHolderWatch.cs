using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Membership;
using Crux.Node.Systems;
using Crux.Scheduling.Replication;
using Crux.Services;
using Crux.Store;

namespace Crux.Placement.Proctor;

/// <summary>Waives the long probation of an evicted node that holds a copy of a volume. Without it, that volume has one copy or none.</summary>
/// <remarks>Each member keeps a node out by itself, so this runs on all. It reads group info once for each repeated eviction.</remarks>
internal sealed class CopyHolderWatch(NodeContext node, IGroupInfo info)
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
            var holders = open.Count == 0 ? [] : await ListHoldersAsync(cancellationToken);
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

    private async Task<HashSet<NodeId>> ListHoldersAsync(CancellationToken cancellationToken)
    {
        // All members see an eviction at the same moment.
        await Task.Delay(Stagger.RetryDelayOf(node.View.Current), node.Clock.Time, cancellationToken);
        var sets = IntentSnapshot.Of(await info.ListAsync(IntentKeys.Replicas, cancellationToken)).Replicas.Values;
        return [.. sets.Where(set => set.IsLive).SelectMany(set => (NodeId[])[set.PrimaryNode, set.SecondaryNode])];
    }
}
