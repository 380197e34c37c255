using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Changes;

/// <summary>What a drain does with the plans: unlike the loss of a node, it stops nothing that would then be missing.</summary>
internal sealed class DrainTrial(Situation situation, IReadOnlySet<NodeId> drained, bool movesVolumes)
{
    private readonly HashSet<string> _released = [];
    private readonly Dictionary<Slot, StayingInstance> _staying = [];

    /// <summary>By service and index. <see cref="Judge"/> finds them.</summary>
    public IEnumerable<StayingInstance> Staying =>
        _staying.Values.OrderBy(it => it.Service, StringComparer.Ordinal).ThenBy(it => it.Index);

    /// <summary>The input without its ties to the volumes that the drain moves.</summary>
    public ServiceInput Release(ListedService service, ServiceInput input)
    {
        if (!movesVolumes || !MayMoveVolumes(input))
            return input;
        if (input.Home is { Node: { } home } && drained.Contains(home))
        {
            _released.Add(service.Name);
            input = new NamedVolumeBook(service, situation.Storage).Restrict(input with { Home = null }, mayMove: true);
        }
        if (input.Bound.Any(it => drained.Contains(it.Slot.Node)))
            _released.Add(service.Name);
        return input with { Bound = [.. input.Bound.Where(it => !drained.Contains(it.Slot.Node))] };
    }

    public void Judge(Dictionary<string, ServicePlan> plans)
    {
        var present = plans
            .Keys.SelectMany(situation.Book.InstancesOf)
            .Where(it => drained.Contains(it.Node))
            .DistinctBy(it => it.Slot)
            .ToList();
        foreach (var instance in present)
        {
            if (FindTie(instance, plans[instance.Assignment.Service]) is var (cause, reason))
                Keep(instance.Slot, cause, reason);
        }

        // A job ends by itself, and an instance that has ended uses nothing.
        var users = present.FindAll(it =>
            it.State is not (InstanceStates.Exited or InstanceStates.Failed)
            && !plans[it.Assignment.Service].Service.Program.IsJob
        );
        var agents = present.FindAll(it => it.IsUp && plans[it.Assignment.Service].Service.On is not null);
        for (var count = -1; count < _staying.Count; )
        {
            count = _staying.Count;
            foreach (var agent in agents.Where(it => !_staying.ContainsKey(it.Slot)))
                KeepForUsers(agent, users);
        }
    }

    /// <summary>Those of a plan's steps that the drain takes. Call it after <see cref="Judge"/>.</summary>
    public IEnumerable<PlanStep> Select(ServicePlan plan, IEnumerable<PlanStep> steps)
    {
        var name = plan.Service.Name;
        if (plan.Service.Program.IsJob)
            return [];
        var leaving = situation
            .Book.InstancesOf(name)
            .Where(it => drained.Contains(it.Node) && !_staying.ContainsKey(it.Slot))
            .DistinctBy(it => it.Assignment.Index)
            .Select(it => StepOf(it, plan));
        return leaving.Concat(steps.Where(step => step.Action == "start"));
    }

    private static bool MayMoveVolumes(ServiceInput input) =>
        input is { Service.On: null, NeedsReplicas: false } && !input.Service.Program.StorageMounts.Any();

    private static bool HasVolumes(PlacedInstance instance, ServicePlan plan) =>
        instance.Assignment.Volumes.Count > 0 || plan.Service.Program.NamedVolumes.Count > 0;

    private static NodeId? TargetOf(PlacedInstance instance, ServicePlan plan) =>
        plan.Slots.Where(it => it.Index == instance.Assignment.Index).Select(it => (NodeId?)it.Node).FirstOrDefault();

    private PlanStep StepOf(PlacedInstance instance, ServicePlan plan)
    {
        var target = TargetOf(instance, plan);
        var followsVolume = _released.Contains(plan.Service.Program.Beside ?? plan.Service.Name);
        return new()
        {
            Action = target is null ? "stop" : "move",
            Index = instance.Assignment.Index,
            From = NameOf(instance.Node),
            To = target is { } node && !followsVolume ? NameOf(node) : "",
        };
    }

    private (string Cause, string Reason)? FindTie(PlacedInstance instance, ServicePlan plan)
    {
        var program = plan.Service.Program;
        if (program.IsJob)
            return instance.IsUp ? (StayCauses.Job, "its run may finish first") : null;
        var target = TargetOf(instance, plan);
        if (target is { } node && !drained.Contains(node))
            return null;
        var hasStorage = HasVolumes(instance, plan) || program.StorageMounts.Any();
        var misplacement = plan.Misplaced.FirstOrDefault(it => it.Slot.Index == instance.Assignment.Index);
        if (target is null && (misplacement is null || StopRules.IsStoppedByDrain(plan, misplacement, hasStorage)))
            return null;

        if (program.Beside is { } main)
            return (StayCauses.Order, $"it runs beside {HordeNames.LocalOf(main)}");
        if (program.StorageMounts.FirstOrDefault() is { } mount)
            return (StayCauses.Rules, $"its data in {mount.Source} is on the node, and a mount never moves");
        if (!movesVolumes && HasVolumes(instance, plan) && MayMoveVolumes(situation.InputFor(ServiceOf(instance))))
            return (StayCauses.Volume, "its volume is on the node");
        var rules = plan
            .Rules.Where(it => it.Removed > 0 && it.Rule != ServicePlan.DrainingRule)
            .Select(it => it.Rule.TrimEnd('.'))
            .DefaultIfEmpty("none is left");
        return (StayCauses.Rules, $"no other node can take it: {string.Join("; ", rules)}");
    }

    private void KeepForUsers(PlacedInstance agent, List<PlacedInstance> users)
    {
        var running = users
            .Where(it => it.Node == agent.Node && _staying.ContainsKey(it.Slot))
            .Select(it => it.Assignment.Service);
        if (StopSequence.FindUserAmong(ServiceOf(agent), running, situation.Catalog) is { } user)
            Keep(agent.Slot, StayCauses.Order, $"it stops only after {user} has left");
    }

    private void Keep(Slot slot, string cause, string reason) =>
        _staying[slot] = new()
        {
            Service = slot.Service,
            Index = slot.Index,
            Cause = cause,
            Reason = reason,
        };

    private ListedService ServiceOf(PlacedInstance instance) =>
        situation.Catalog.Services[instance.Assignment.Service].Effective!;

    private string NameOf(NodeId node) => situation.Book.Nodes[node].Inventory.Name;
}
