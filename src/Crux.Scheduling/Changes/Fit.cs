using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Changes;

/// <summary>Decides whether the nodes can run a new version in place of the present one.</summary>
internal static class Fit
{
    /// <summary>Why the program can't run on a planned node, with what to do and no full stop; null if it can.</summary>
    public static string? FindWrongArch(ListedService service, ServicePlan plan, PlanningTable table)
    {
        if (service.Artifact.Arch is not { Length: > 0 } arch)
            return null;
        var other = plan
            .Slots.Select(slot => table.Find(slot.Node)!)
            .FirstOrDefault(node => (node.ValueOf("arch") ?? arch) != arch);
        return other is null
            ? null
            : $"{service.Instance} is built for {arch}, and {other.Name} is {other.ValueOf("arch")}. "
                + $"Publish a build for that, or add: where arch == \"{arch}\"";
    }

    /// <summary>The same for a lack of room.</summary>
    /// <param name="present">The service's instances. A shortage that exists already is no reason.</param>
    public static string? FindShortage(
        ListedService service,
        ServicePlan plan,
        IReadOnlyList<PlanNode> nodes,
        IEnumerable<PlacedInstance> present
    )
    {
        if (
            plan.Slots.Count
            >= Math.Min(plan.Wanted, present.Where(it => it.IsServing).DistinctBy(it => it.Assignment.Index).Count())
        )
            return null;
        var rules = plan
            .Rules.Where(rule => rule.Removed > 0)
            .Select(rule => $"{rule.Rule.TrimEnd('.')} on {rule.Removed} of {nodes.Count} nodes");
        return $"only {plan.Slots.Count} of the {plan.Wanted} new instances of {service.Name} would have a node: {string.Join("; ", rules)}. Make room or change the statement, then repeat the command";
    }
}
