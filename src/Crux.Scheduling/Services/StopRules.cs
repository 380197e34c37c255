using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Services;

/// <summary>
/// Decides whether an instance stops for which the plan has no place. A plan also changes when a node is lost or an attribute flickers,
/// so it is no order by itself: the instance stays unless a request stands behind the change.
/// </summary>
internal static class StopRules
{
    public static bool Permits(ServiceFacts facts, Misplacement misplacement, PlacedInstance instance)
    {
        // The plan has been made without the nodes that may return.
        if (facts.Restraint != Restraint.None)
            return false;
        var isSurplus = misplacement.Kind != MisplacementKind.NoOtherNode;
        var orders = facts.Intent.StopOrders.Values.Where(order =>
            order.Covers(facts.Service) && order.Covers(instance.Node)
        );
        // Without the operator's flag, an order covers no instance that is up and whose node a rule has removed.
        var isUnwanted = misplacement.Kind == MisplacementKind.BeyondCount || (isSurplus && !instance.IsUp);
        if (orders.Any(order => isUnwanted || !order.SurplusOnly))
            return true;
        if (!isSurplus)
            return false;

        // The other service's instance has stopped under these same rules, unless its name is mistyped.
        var follows =
            misplacement.Kind == MisplacementKind.LeftBehind
            && facts
                .Plan.Service.PlacedAfter()
                .All(name => facts.IsListed(name) || instance.Assignment.Follows.Contains(name));
        var isReverted = facts.Versions.Record?.IsBackwards == true && !facts.IsNew(instance);
        var isDrained =
            facts.IsDraining(instance.Node) && IsStoppedByDrain(facts.Plan, misplacement, facts.HasStorage(instance));
        return follows || isDrained || isReverted || IsReplaced(facts, misplacement, instance);
    }

    /// <summary>Whether a drain stops an instance that gets no replacement.</summary>
    // It leaves an instance with storage running, also when a percentage has no index for it.
    public static bool IsStoppedByDrain(ServicePlan plan, Misplacement misplacement, bool hasStorage) =>
        misplacement.Kind != MisplacementKind.NoOtherNode && (plan.Service.On is not null || !hasStorage);

    // An update or a restart has asked for new instances, and all that the count asks for serve.
    private static bool IsReplaced(ServiceFacts facts, Misplacement misplacement, PlacedInstance instance) =>
        misplacement.Kind == MisplacementKind.BeyondCount
        && !facts.HasStorage(instance)
        && !facts.IsCurrent(instance)
        && facts.Plan.Slots.Count > 0
        && facts.Plan.Slots.All(slot => facts.Newcomer(slot) is { IsReady: true });
}
