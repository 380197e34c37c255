using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Proctor;

/// <summary>Carries out a step's starts, stops and stages in the nodes' shares.</summary>
internal sealed class Assigner(ulong epoch, NodeBook book, ShareComposer shares)
{
    private ulong _serial;

    public void Stop(NodeId node, string id)
    {
        book.Unassign(node, id);
        shares.MarkChanged(node);
    }

    public void Apply(ServiceStep step, ServiceFacts facts)
    {
        if (facts.Restraint == Restraint.Starting)
            return;
        // What the store calls outdated or surplus may be newer than the store.
        var onlyAdds = facts.Restraint == Restraint.StoreInDoubt;
        foreach (var instance in onlyAdds ? [] : step.Stops.Distinct())
            Stop(instance.Node, instance.Assignment.Id);
        foreach (var (instance, stage) in onlyAdds ? [] : step.Stages)
        {
            var isActiveAlready = stage == TrafficStage.Active && instance.Stage == TrafficStage.Active;
            if (!isActiveAlready && book.SetTraffic(instance.Node, instance.Assignment.Id, TrafficOf(stage, step.Plan)))
                shares.MarkChanged(instance.Node);
        }
        foreach (var (slot, version, stage) in step.Starts.Where(start => !onlyAdds || !facts.At(start.Slot.Index).Any()))
        {
            book.Assign(slot.Node, NewAssignment(version, slot.Index, facts), TrafficOf(stage, step.Plan));
            shares.MarkChanged(slot.Node);
        }
    }

    private static Traffic? TrafficOf(TrafficStage stage, ServicePlan plan) => stage == TrafficStage.Active
        ? null
        : new() { Stage = (int)stage, Share = stage == TrafficStage.Trial ? 1.0 / (plan.Slots.Count + 1) : 0 };

    private Assignment NewAssignment(ListedService service, int index, ServiceFacts facts)
    {
        var program = service.Statement.Program;
        return new()
        {
            List = service.List,
            Service = service.Name,
            Index = index,
            Epoch = epoch,
            Serial = ++_serial,
            Digest = service.Digest,
            Restart = facts.Intent.Restarts.GetValueOrDefault(service.Name),
            Exclusive = program.IsExclusive,
            FixedPorts = { program.FixedPorts },
            CpuMillis = program.CpuMillis,
            MemoryBytes = program.MemoryBytes,
            DiskBytes = program.DiskBytes,
            Volumes = { program.Volumes.Select(volume => volume.Name) },
            Run = service.IsJob ? facts.Intent.Jobs[service.Name].Runs[0].StartedUnixMs : 0,
            Follows = { service.Statement.On is null ? [] : service.Statement.PlacedAfter() },
            StandIn = facts.Restraint == Restraint.NodesMissing,
        };
    }
}
