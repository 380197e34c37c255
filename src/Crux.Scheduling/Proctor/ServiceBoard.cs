using System.Collections.Immutable;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Proctor;

/// <summary>Steps the services that events have touched, and passes each change on to the services that it concerns.</summary>
internal sealed class ServiceBoard
{
    /// <summary>A step ends after so many services or instances. Then shares go out and reports come in, and the next step goes on.</summary>
    private const int MaxServices = 200,
        MaxInstances = 5_000;

    /// <summary>A longer chain of dependencies is not followed ahead of its turn. Its services are stepped again afterwards.</summary>
    private const int MaxDepth = 64;

    private readonly Dependents _dependents = new();
    private readonly GroupWatch _groups = new();
    private readonly ServiceStepper _stepper;
    private readonly ShareComposer _shares;
    private readonly SortedSet<string> _lackingRoom = new(StringComparer.Ordinal),
        _unstored = new(StringComparer.Ordinal);
    private readonly SortedSet<string> _withRecords = new(StringComparer.Ordinal),
        _countingNodes = new(StringComparer.Ordinal);
    private PlanningTable? _table;
    private Instant _nextTable = Instant.Zero;
    private int _instancesInStep;
    private bool _hasFreedRoom;

    public ServiceBoard(Assigner assigner, ShareComposer shares, EnvoyBoard envoys)
    {
        _shares = shares;
        Requests = new RequestDesk(Queue, _dependents);
        Rebalancer = new Rebalancer(Queue);
        _stepper = new ServiceStepper(assigner, Requests, envoys, name => Outcomes.GetValueOrDefault(name));
    }

    public ServiceQueue Queue { get; } = new();

    public RequestDesk Requests { get; }

    public Rebalancer Rebalancer { get; }

    public ImmutableSortedDictionary<string, ServiceOutcome> Outcomes { get; private set; } =
        Maps.ByName<ServiceOutcome>();

    /// <summary>The table after the last step. Nobody changes this copy.</summary>
    public PlanningTable Table { get; private set; } = new([]);

    /// <summary>How many times a service has been stepped.</summary>
    public long Steps { get; private set; }

    /// <summary>How many services have a request that has yet to reach their record.</summary>
    public int Untaken { get; private set; }

    /// <summary>The outcomes that have writes, and that no later event has made stale.</summary>
    public IEnumerable<ServiceOutcome> Unstored => Fresh(_unstored);

    /// <summary>Those of them that have <see cref="ServiceOutcome.Writes"/>.</summary>
    public IEnumerable<ServiceOutcome> WithRecords => Fresh(_withRecords);

    public Instant Due =>
        _table is not null ? Instant.Min(Queue.NextDue, Rebalancer.Due)
        : Queue.Requested.Count > 0 ? Instant.Zero
        : _nextTable;

    /// <summary>Call it when a node has come, gone or changed. Any service may be concerned by that.</summary>
    public void ReplanAll() => _table = null;

    /// <summary>Call it with the services for which the intent has changed.</summary>
    public void TakeRequests(IReadOnlyCollection<string> names, Catalog catalog)
    {
        foreach (var name in names)
            Requests.Review(name, catalog);
        Queue.Touch(names, isRequested: true);
    }

    public void Step(Situation situation)
    {
        var stepsBefore = Steps;
        var isNew = _table is null;
        if (isNew && situation.Now < Due && situation.Restraint == Restraint.Starting)
            return;
        if (isNew)
        {
            _nextTable = PauseAtStart(situation);
            // Those that have an instance on such a node are touched already. For most others only the counts of 'crux why' change.
            Queue.Touch(_lackingRoom.Concat(_countingNodes).Concat(_unstored));
            Queue.Suspect(situation.Names.Union(Outcomes.Keys));
        }
        var table = _table ??= situation.NewTable(situation.PlanNodes());
        Queue.TouchDue(situation.Now);
        Rebalancer.Look(situation);

        _instancesInStep = 0;
        while (
            Steps < stepsBefore + MaxServices
            && _instancesInStep < MaxInstances
            && Queue.Peek(situation.Now) is { } name
        )
            StepAfterItsNeeds(name, situation, table, depth: 0);

        // Only for the next step, so that two services that keep trading places can't keep this one from ending.
        if (_hasFreedRoom)
            Queue.Touch(_lackingRoom);
        _hasFreedRoom = false;
        if (isNew || Steps > stepsBefore)
            Table = table.Copy();
    }

    private static bool FreesRoom(IReadOnlyList<Reservation> before, IReadOnlyList<Reservation> after)
    {
        var kept = after.CountBy(Key).ToDictionary();
        return before.CountBy(Key).Any(it => kept.GetValueOrDefault(it.Key) < it.Value);

        // The limits count against quotas.
        static (NodeId, int, long, int, long, string) Key(Reservation it) =>
            (
                it.Node,
                it.Program.CpuMillis,
                it.Program.MemoryBytes,
                it.Program.BookedCpuMillis,
                it.Program.BookedMemoryBytes,
                string.Join(' ', it.Program.FixedPorts)
            );
    }

    private static Instant PauseAtStart(Situation situation) =>
        situation.Restraint == Restraint.Starting
            ? Pace.AfterPlanAtStart(situation.Now, Math.Max(situation.Book.Nodes.Count, situation.Intent.Nodes.Count))
            : Instant.Zero;

    // What 'after' reads of a service.
    private static (int, int?, bool?, Instant?) ReadinessOf(ServiceOutcome? outcome) =>
        (outcome?.ReadyIndexes ?? 0, outcome?.Plan?.Wanted, outcome?.Job?.Record.Succeeded, outcome?.AwaitedSince);

    // What the changes of other services read of it, also through a chain.
    private static (RolloutPhase?, bool, bool, bool, bool, long?) ChangeOf(ServiceOutcome? outcome) =>
        (
            outcome?.Rollout?.Summary.Phase,
            outcome?.HasRequest == true,
            outcome?.IsWatched == true,
            outcome?.Availability.IsRestarting == true,
            outcome?.Availability.InterruptedSince is not null,
            outcome?.Job?.Record.Runs.FirstOrDefault()?.EndedUnixMs
        );

    private static void Keep(SortedSet<string> set, string name, bool isIn) =>
        _ = isIn ? set.Add(name) : set.Remove(name);

    private IEnumerable<ServiceOutcome> Fresh(SortedSet<string> names) =>
        names.Where(name => !Queue.Contains(name)).Select(name => Outcomes[name]);

    private bool IsChanging(string name) =>
        Outcomes.GetValueOrDefault(name) is { Job: not null } or { Rollout.Summary.Phase: RolloutPhase.Rolling };

    private void StepAfterItsNeeds(string name, Situation situation, PlanningTable table, int depth)
    {
        var needs = _dependents.Note(name, situation.Catalog.Services.GetValueOrDefault(name)?.Effective?.Statement);
        Queue.Remove(name);
        foreach (var need in needs.Where(need => depth < MaxDepth && Queue.MustPrecede(need, situation.Now)))
            StepAfterItsNeeds(need, situation, table, depth + 1);
        // Those steps may have touched it again.
        Queue.Remove(name);

        var before = Outcomes.GetValueOrDefault(name);
        var held = table.ReservedBy(name);
        var apart = table.ApartFrom(name);
        var occupied = table.OccupiedBy(name);
        var moves = Rebalancer.MovesIn(situation);
        var outcome = _stepper.Step(name, situation, table, moves);
        Steps++;
        Untaken += (outcome.HasRequest ? 1 : 0) - (before?.HasRequest == true ? 1 : 0);
        Rebalancer.Note(before, outcome, moves);
        _shares.Take(before, outcome, situation.Book);
        Record(outcome, situation);

        var holds = table.ReservedBy(name);
        _hasFreedRoom |= _lackingRoom.Count > 0 && FreesRoom(held, holds);
        var hasMoved = !held.Select(it => it.Node).SequenceEqual(holds.Select(it => it.Node));
        if (hasMoved || ReadinessOf(before) != ReadinessOf(outcome))
            Queue.Touch(_dependents.Of(name));
        if (ChangeOf(before) != ChangeOf(outcome))
            Queue.Touch(_dependents.AllAfter(name).Where(IsChanging));
        var nowApart = table.ApartFrom(name);
        if (hasMoved || !apart.SequenceEqual(nowApart) || !occupied.SequenceEqual(table.OccupiedBy(name)))
            Queue.Touch(apart.Union(nowApart));
        Queue.Touch(_groups.Note(name, situation, table));
        // A sidecar follows each single instance, so any step may concern it.
        Queue.Touch(_dependents.SidecarsOf(name));
    }

    private void Record(ServiceOutcome outcome, Situation situation)
    {
        var name = outcome.Name;
        var hasWrites = outcome.Writes.Count + outcome.MoveChanges.Count > 0 || outcome.RolloutChange is not null;
        var instances = situation.Book.RecordsOf(name).Count;
        var exists = outcome.Versions is not null || hasWrites || instances > 0 || outcome.Due != Instant.Never;
        Outcomes = exists ? Outcomes.SetItem(name, outcome) : Outcomes.Remove(name);
        Keep(_unstored, name, hasWrites);
        Keep(_withRecords, name, outcome.Writes.Count > 0);
        Keep(_lackingRoom, name, outcome.LacksRoom);
        Keep(_countingNodes, name, outcome.Plan?.Service.CountsNodes == true);
        Queue.WakeAt(name, outcome.Due);

        _instancesInStep += instances;
        var pause =
            outcome.Versions?.Record?.MovesCallers == true
                ? Pace.AfterPlanInRollout(situation.Now, instances)
                : Pace.AfterPlan(situation.Now, instances, situation.Book.Nodes.Count);
        Queue.Pause(name, exists ? Instant.Max(pause, PauseAtStart(situation)) : pause);
    }
}
