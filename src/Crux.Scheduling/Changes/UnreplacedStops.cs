using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Google.Protobuf;

namespace Crux.Scheduling.Changes;

/// <summary>Finds the instances for which a change leaves no place.</summary>
internal static class UnreplacedStops
{
    /// <summary>Those that were out of place before are not the change's doing.</summary>
    public static List<Misplacement> NewlyMisplaced(ServicePlan before, ServicePlan after) =>
        [.. after.Misplaced.ExceptBy(before.Misplaced.Select(it => it.Slot.Index), it => it.Slot.Index)];

    /// <summary>The exclusive instances that a plan moves.</summary>
    public static IEnumerable<Misplacement> Interrupted(ServicePlan plan, IEnumerable<PlacedInstance> instances) =>
        from instance in instances
        where
            instance.Assignment.Exclusive
            && plan.Slots.Any(slot => slot.Index == instance.Assignment.Index && slot.Node != instance.Node)
        select new Misplacement(instance.Slot, MisplacementKind.NodeRemoved, "it moves");

    /// <summary>Null if none of them is up.</summary>
    public static UnreplacedStop? Describe(
        IEnumerable<Misplacement> misplaced,
        IEnumerable<PlacedInstance> instances,
        PlanningTable table
    )
    {
        var up = instances.Where(instance => instance.IsUp).Select(instance => instance.Assignment.Index).ToHashSet();
        var stopped = misplaced.Where(it => up.Contains(it.Slot.Index)).ToList();
        return stopped.Count == 0
            ? null
            : new UnreplacedStop
            {
                Service = stopped[0].Slot.Service,
                Instances = { stopped.Select(it => InstanceAt(it.Slot, table)) },
                Rules = { stopped.Select(it => it.Reason).Distinct() },
            };
    }

    private static StoppedInstance InstanceAt(Slot slot, PlanningTable table) =>
        new()
        {
            Index = slot.Index,
            NodeId = ByteString.CopyFrom(slot.Node.ToArray()),
            Node = table.Find(slot.Node)!.Name,
        };
}
