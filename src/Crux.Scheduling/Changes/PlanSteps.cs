using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Changes;

/// <summary>The steps from the instances that a service has to those of a plan.</summary>
/// <param name="isRelease">Whether the plan is that of the end of a hold.</param>
internal sealed class PlanSteps(Situation situation, bool isRelease)
{
    private PlanningTable Table => field ??= situation.NewTable(situation.PlanNodes());

    /// <summary>Those that proctor takes, or waits to take, without any change.</summary>
    public IEnumerable<PlanStep> ListPending(ListedService service) =>
        List(service, Table.Plan(situation.InputFor(service)), service.Name, shrinks: false);

    /// <param name="shrinks">Whether the change itself gives up instances.</param>
    public IEnumerable<PlanStep> List(ListedService? service, ServicePlan? plan, string name, bool shrinks)
    {
        var instances = situation.Book.InstancesOf(name);
        // When a 'run' statement becomes a job, its instances stop.
        var isRetired = instances.ToLookup(instance => service is { IsJob: true } && instance.Assignment.Run == 0);
        foreach (var instance in isRetired[true])
            yield return new PlanStep
            {
                Action = "stop",
                Index = instance.Assignment.Index,
                From = NameOf(instance.Node),
            };

        var byIndex = isRetired[false].ToLookup(instance => instance.Assignment.Index);
        var run = JobCalendar.CurrentOf(situation.Intent.Jobs.GetValueOrDefault(service?.Name ?? ""));
        foreach (var slot in plan?.Slots ?? [])
        {
            var there = byIndex[slot.Index].Where(instance => instance.Node == slot.Node).ToList();
            var isJob = service!.IsJob;
            if (there.Exists(it => isJob ? it.Assignment.Run == run?.StartedUnixMs : IsCurrent(it, service)))
                continue;
            var old = isJob ? null : there.FirstOrDefault() ?? byIndex[slot.Index].FirstOrDefault();
            var action =
                isJob && isRelease ? "run"
                : old is null ? "start"
                : there.Count > 0 ? "replace"
                : "move";
            yield return new PlanStep
            {
                Action = action,
                Index = slot.Index,
                From = old is null ? "" : NameOf(old.Node),
                To = NameOf(slot.Node),
            };
        }

        var staying = shrinks ? [] : plan?.Misplaced.Where(it => Stays(it, service!)).Select(it => it.Slot.Index) ?? [];
        foreach (
            var surplus in byIndex.ExceptBy((plan?.Slots ?? []).Select(slot => slot.Index).Concat(staying), group =>
                group.Key
            )
        )
            yield return new PlanStep
            {
                Action = "stop",
                Index = surplus.Key,
                From = NameOf(surplus.First().Node),
            };
    }

    /// <summary>What only the nodes have put out of place stays, unless its own node is lost or an order that waits covers it.</summary>
    public bool Stays(Misplacement misplacement, ListedService service) =>
        misplacement.Kind != MisplacementKind.LeftBehind
        && !situation.Intent.StopOrders.Values.Any(order =>
            order.Covers(service)
            && order.Covers(misplacement.Slot.Node)
            && (!order.SurplusOnly || misplacement.Kind == MisplacementKind.BeyondCount)
        );

    // Only a release counts a restart that waits: it is no effect of a changed list or of lost nodes.
    private bool IsCurrent(PlacedInstance instance, ListedService service) =>
        instance.Assignment.Digest == service.Digest
        && !(isRelease && situation.Intent.HasRestarted(service.Name, instance.Assignment.Restart));

    private string NameOf(NodeId node) => situation.Book.Nodes[node].Inventory.Name;
}
