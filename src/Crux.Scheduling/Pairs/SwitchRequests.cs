using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Replication;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Pairs;

/// <summary>Decides what an operator's request to move a volume with two copies stores.</summary>
public static class SwitchRequests
{
    /// <summary>The switchover of the folder's group; null with the reason if there can be none now.</summary>
    /// <param name="to">A node's name or id; empty for the secondary's.</param>
    /// <param name="state">What proctor says of the folder.</param>
    public static InfoTransaction? Try(Catalog catalog, string owner, string to, ReplicaState state, out string problem)
    {
        var intent = catalog.Intent;
        var set = intent.Replicas[owner];
        var name = state.Copies.FirstOrDefault(copy => !copy.Primary)?.Node ?? set.Secondary.Node;
        problem = FindProblem(intent, set, to, name, state) ?? "";
        if (problem.Length > 0)
            return null;
        var changes =
            from other in PairUsers.ListOwners(catalog, owner)
            let stored = intent.Replicas.GetValueOrDefault(other)
            where stored is { IsLive: true } && stored.SecondaryNode == set.SecondaryNode
            select ReplicaSets.Store(intent, other, new(stored) { WantedPrimary = set.Secondary.NodeId });
        return MoveRequests.Join(changes);
    }

    private static string? FindProblem(
        IntentSnapshot intent,
        ReplicaSet set,
        string to,
        string name,
        ReplicaState state
    )
    {
        if (to == set.Primary.Node || to == $"{set.PrimaryNode}")
            return $"It is on {set.Primary.Node} already.";
        if (to.Length > 0 && to != name && to != $"{set.SecondaryNode}")
            return $"It has two copies, so it can only switch over to {name}. To give up the copy on a node, "
                + "switch that machine off and run 'crux node forget'.";
        if (intent.Drains.ContainsKey(set.SecondaryNode))
            return $"{name} is draining. Run 'crux node undrain {name}' first.";
        if (state.TakeoverProblem.Length > 0)
            return $"{name} can't take it: {state.TakeoverProblem.TrimEnd('.')}.";
        return
            set is { Mirrored: true, Restored: false, Stage: ReplicaStage.InUse }
            && (state.Redundant || set.IsSwitching)
            ? null
            : $"It can't switch over yet. It waits for {state.WaitsFor.TrimEnd('.')}.";
    }
}
