using Crux.Intent;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Pairs;

/// <summary>Decides whether a folder should switch over to its secondary: for a drain, for an operator, or to rejoin its group.</summary>
internal sealed class PrimaryChoice(ReplicatedFolder folder, Situation situation, PairUsers users)
{
    /// <summary>After <see cref="Choose"/>: what a drain waits for; null if nothing.</summary>
    public string? Delay { get; private set; }

    /// <summary>After <see cref="Choose"/>: why the secondary's node could not run the services; null if it could, or is away.</summary>
    public string? TakeoverProblem { get; private set; }

    /// <summary>Null if the primary stays.</summary>
    public NodeId? Choose()
    {
        var second = folder.Secondary;
        var isDrained = IsDraining(folder.Primary);
        if (!CanServeOn(folder, second))
        {
            Delay = isDrained ? ReplicaText.FindWeakness(folder) : null;
            return null;
        }
        // The plain folder may have yet to be copied.
        if (folder.Set.Stage == ReplicaStage.FinishingImport)
            return folder.PlainNode == second ? second : null;
        if (folder.Set.Stage != ReplicaStage.InUse)
            return null;

        var apart = users.Folders.FirstOrDefault(other => !CanServeOn(other, second));
        if (apart is not null)
        {
            var hasPair = apart.Set.Names(second);
            TakeoverProblem = hasPair ? null : $"the volume {ReplicaText.IdOf(apart)} has no copy there";
            Delay = isDrained ? TakeoverProblem ?? ReplicaText.FindWeakness(apart) : null;
            return null;
        }
        if (IsNeededOn(second))
            return second;
        // A failover starts the services on a draining node too.
        TakeoverProblem = IsDraining(second) ? null : users.FindMisfit(second);
        if (!isDrained)
            return null;
        Delay = FindDelay(second);
        return Delay is null ? second : null;
    }

    private static bool CanServeOn(ReplicatedFolder other, NodeId node) =>
        other.IsConnected(node)
        && !other.Set.Restored
        && (other.Primary == node || (other.Secondary == node && other.Set.Mirrored));

    private bool IsDraining(NodeId node) => situation.Intent.Drains.ContainsKey(node);

    // A switchover that has begun is finished. And a group that a failover has torn apart meets at its first folder, if all can.
    private bool IsNeededOn(NodeId second)
    {
        var folders = users.Folders;
        if (folders.FirstOrDefault(other => other.Set.IsSwitching) is { } switching)
            return switching.Secondary == second;
        if (folders.All(other => other.Primary != second))
            return false;
        return folders[0].Primary == second || !folders.All(other => CanServeOn(other, folder.Primary));
    }

    private string? FindDelay(NodeId second)
    {
        var name = folder.NameOf(second);
        return situation.Restraint != Restraint.None ? "the hold to end"
            : IsDraining(second) ? $"the drain of {name} to end, which has the other copy"
            : TakeoverProblem is not null ? $"{name}, which has the other copy and can't run it: {TakeoverProblem}"
            : users.FindDelay(second);
    }
}
