using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Places;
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
        foreach (
            var (slot, version, stage) in step.Starts.Where(start => !onlyAdds || facts.At(start.Slot.Index).Count == 0)
        )
        {
            var main = version.Statement.Program.Beside is null ? "" : facts.Pairs?.MainAt(slot);
            if (main is not null && facts.Pairs?.Suits(main, version.Statement.Program) != false)
                Start(slot.Node, NewAssignment(version, slot, main, facts), TrafficOf(stage, step.Plan));
        }
        if (facts.Pairs is { } pairs && !onlyAdds)
            Pair(pairs, facts);
    }

    private static Traffic? TrafficOf(TrafficStage stage, ServicePlan plan) =>
        stage == TrafficStage.Active
            ? null
            : new() { Stage = (int)stage, Share = stage == TrafficStage.Trial ? 1.0 / (plan.Slots.Count + 1) : 0 };

    private void Start(NodeId node, Assignment assignment, Traffic? traffic)
    {
        book.Assign(node, assignment, traffic);
        shares.MarkChanged(node);
    }

    private void Pair(SidecarPairs pairs, ServiceFacts facts)
    {
        foreach (var orphan in pairs.Orphans)
            Stop(orphan.Node, orphan.Assignment.Id);
        var alone = pairs
            .Alone(book.InstancesOf(facts.Service.Name), facts.IsHeld)
            .Where(main =>
                facts.FindUnmet(main.Slot) is null
                && facts.Replicas.FindWait(facts.Service, main.Assignment.Index) is null
                && facts.Writers.Admit(facts.Service, main.Assignment.Index)
                && !facts.Refusals.ContainsKey(main.Node)
                && pairs.Suits(main.Assignment.Id, facts.Plan.Service.Program)
            );
        foreach (var main in alone.ToList())
            Start(main.Node, NewAssignment(facts.Service, main.Slot, main.Assignment.Id, facts), traffic: null);
    }

    private Assignment NewAssignment(ListedService service, Slot slot, string main, ServiceFacts facts)
    {
        var (program, index) = (service.Statement.Program, slot.Index);
        var result = facts.Places.ResultOf(slot, service);
        var awaitsNode = PlaceRules.AwaitsNode(service.Statement) && result is null;
        var assignment = new Assignment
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
            NamedVolumes = { facts.Named.IdsOf(service).Select(id => $"{id}") },
            ReplicatedOwners = { facts.Replicas.ListOnCopies(service, index) },
            NewPaths = { facts.Mounts.ListNew(program, index, facts.Versions.Record) },
            WatchedStorage = { facts.Writers.ListWatched(service, index) },
            Run = service.IsJob ? facts.Intent.Jobs[service.Name].Runs[0].StartedUnixMs : 0,
            Follows = { service.Statement.On is null ? [] : service.Statement.PlacedAfter() },
            Beside = main,
            Result = result?.Clone(),
            Continues = facts.Places.FilesFor(slot, service),
            AwaitsNode = awaitsNode,
            // A worker keeps its new node, because the returning one would start beside it.
            StandIn = facts.Restraint == Restraint.NodesMissing && !(awaitsNode && program.IsStopFirst),
            WasUp = program.StartAttempts > 0 && ResumesService(index, facts),
        };
        return assignment.WithReservationsOf(program);
    }

    // After the loss of a node, a program may fail only because what it needs is not back yet. That must not use up its attempts.
    private static bool ResumesService(int index, ServiceFacts facts) =>
        facts.Versions.Record?.Current.Phase is RolloutPhase.Done or RolloutPhase.Reverted
        && facts.At(index).All(instance => instance.State == InstanceStates.Unknown);
}
