using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Planning;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Healing;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Moves;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Pairs;
using Crux.Scheduling.Places;
using Crux.Scheduling.Rollouts;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>One step of one service: it plans it, reconciles it within the limits of its rollout, and assigns the result.</summary>
internal sealed class ServiceStepper(
    Assigner assigner,
    RequestDesk requests,
    EnvoyBoard envoys,
    Func<string, ServiceOutcome?> outcomeOf
)
{
    private readonly Dictionary<string, (long Started, long Number, RolloutTracker Tracker)> _trackers = [];
    private readonly Healer _healer = new();
    private readonly StartOrder _order = new(outcomeOf);

    /// <param name="moves">How many of its instances a rebalance may move.</param>
    public ServiceOutcome Step(string name, Situation situation, PlanningTable table, int moves)
    {
        var versions = situation.Catalog.Services.GetValueOrDefault(name);
        var refused = NoteRefusals(name, versions?.Effective, situation);
        // A job that a node has on its disk must not start from a store that may not know of its success.
        foreach (
            var record in situation.Restraint == Restraint.StoreInDoubt ? situation.Book.RecordsOf(name).ToList() : []
        )
        {
            if (record is { Assignment.Run: not 0, Report.Started: false })
                assigner.Stop(record.Node, record.Id);
        }
        var instances = situation.Book.InstancesOf(name);
        var pairs = versions?.Effective?.Statement.Program.Beside is { } main
            ? new SidecarPairs(main, instances, situation.Book.InstancesOf(main), table.ReservedBy(main))
            : null;
        instances = pairs?.Reconciled ?? instances;
        var volumes = situation.VolumesOf(name);
        var mounts = versions?.Effective is { } effective ? situation.MountsOf(effective) : null;
        var named = versions?.Effective is { } mounting ? new NamedVolumeBook(mounting, situation.Storage) : null;
        var health = situation.Health[name] = _healer.Look(name, versions, instances, situation);
        var outcome = versions?.Effective is { } service
            ? StepPlanned(FactsOf(versions, service), situation, table)
            : StepUnplanned(new ServiceOutcome(name, versions), instances, situation, table);
        outcome = StepFolders(outcome, situation, volumes, table);
        outcome = PlaceUpkeep.Apply(outcome, situation);
        foreach (var group in situation.Catalog.GroupsAt(name))
            new GroupBook(group, situation.Storage).Bind(name, volumes, table);
        InfoWrite[] bindings = [.. named?.Writes ?? [], .. volumes.Writes(), .. mounts?.Writes() ?? []];

        var assigned = situation.Book.InstancesOf(name);
        var isStopping = situation
            .Book.RecordsOf(name)
            .Any(record => record is { Assignment: null, Report.Assignment: not null });
        var mayBind = situation.Restraint is Restraint.None or Restraint.NodesMissing;
        var ready = assigned.Where(instance => instance.IsReady).DistinctBy(it => it.Assignment.Index).Count();
        var timers = Instant.Min(
            situation.Refusals.NextExpiry(name, situation.Now),
            _order.NextEnd(outcome.Plan?.Service, situation.Now)
        );
        return outcome with
        {
            AwaitedSince = StartOrder.AwaitedSince(outcomeOf(name), assigned, ready, situation.Now),
            Availability = (outcomeOf(name)?.Availability ?? default).Next(
                outcome,
                assigned,
                situation.Intent,
                situation.Now
            ),
            ReadyIndexes = ready,
            ServingIndexes = assigned.Where(outcome.Serves).DistinctBy(it => it.Assignment.Index).Count(),
            Replacing = assigned.Count - assigned.DistinctBy(instance => instance.Assignment.Index).Count(),
            Limited = assigned.FirstOrDefault(instance => instance.KernelHarm is not null),
            IsStopping = isStopping || outcome.IsStopping,
            Writes = [.. outcome.Writes, .. mayBind ? bindings : []],
            Due = Instant.Min(Instant.Min(outcome.Due, health.Due), timers),
        };

        ServiceFacts FactsOf(ServiceVersions versions, ListedService service)
        {
            var plan = table.Plan(
                situation.InputFor(service, instances, volumes, mounts!, named!) with
                {
                    MaxRebalanceMoves = moves,
                }
            );
            var records = situation.Book.RecordsOf(name);
            var replicas = new ReplicaUse(situation.Storage, named!);
            var facts = new ServiceFacts(situation.Intent, versions, plan, instances, situation.Book.Nodes)
            {
                Live =
                [
                    .. records
                        .Select(record => record.Assignment ?? (record.HasExited ? null : record.Origin))
                        .OfType<Assignment>(),
                ],
                Leaving = records
                    .Where(record => record.IsLeaving && !replicas.IsFenced(record.Node, record.Origin))
                    .ToLookup(record => record.Report!.Status.Index, record => record.Node),
                Excluded = situation.OccupantsAmong(table.ApartFrom(name)),
                Volumes = volumes,
                Mounts = mounts!,
                Named = named!,
                Replicas = replicas,
                Pairs = pairs,
                Places = new PlaceBook(
                    versions,
                    plan,
                    outcomeOf(name)?.Places,
                    situation.Intent,
                    situation.Book,
                    situation.Absent,
                    situation.Now
                ),
                Health = health,
                FindUser = node => StopSequence.FindUser(service, situation.Book.Nodes[node], situation.Catalog),
                Refusals = situation.Refusals.Active(name, situation.Now).ToDictionary(),
                Signatures = situation.Catalog.Signatures,
                IsListed = situation.Catalog.Services.ContainsKey,
                Restraint = situation.Restraint,
                Witnesses =
                    versions.Record?.MovesCallers == true
                        ? ServiceDuties.WitnessesOf(plan, records, situation.Book)
                        : [],
                IsPreviousRefused = versions.Previous is { } previous && refused.Contains(previous.Digest),
                Order = _order.Judge(versions, plan.Service, situation),
            };
            return envoys.Gate(facts, situation.Now);
        }
    }

    private ServiceOutcome StepFolders(
        ServiceOutcome outcome,
        Situation situation,
        VolumeBook volumes,
        PlanningTable table
    )
    {
        var moves = new MoveStep(outcome.Name, situation, volumes.Moves);
        moves.Run(table, PlanOf);
        var pairs = new PairStep(outcome.Name, situation, volumes);
        pairs.Run(table, PlanOf);
        var due = Instant.Min(moves.Due, pairs.Due);
        if (due == Instant.Never && moves.Changes.Count + pairs.Changes.Count == 0)
            return outcome;

        var duties = new SortedDictionary<NodeId, Duties>(outcome.Duties.ToDictionary());
        foreach (var (node, duty) in moves.Duties)
            On(node).Moves.Add(duty);
        foreach (var (node, owner) in pairs.Duties)
            On(node).Replicas.Add(owner);
        return outcome with
        {
            Duties = duties,
            MoveChanges = [.. moves.Changes, .. pairs.Changes],
            MovesWaitFor = moves.WaitsFor,
            CopyNotes = pairs.Notes,
            Due = Instant.Min(outcome.Due, due),
        };

        ServicePlan? PlanOf(string name) => name == outcome.Name ? outcome.Plan : outcomeOf(name)?.Plan;

        Duties On(NodeId node) => duties.TryGetValue(node, out var known) ? known : duties[node] = new Duties();
    }

    private static HashSet<string> ListMovable(ServiceFacts facts) =>
        facts.Service.IsJob || Healer.FindTie(facts.Service, facts.Intent) is not null
            ? []
            :
            [
                .. facts
                    .Instances.Where(it =>
                        it.State == InstanceStates.Backoff && facts.IsNew(it) && CrashWatch.FindTie(it) is null
                    )
                    .Where(it =>
                        !facts.Health.Crashing.Contains(it.Assignment.Id) || !facts.Plan.Slots.Contains(it.Slot)
                    )
                    .Select(it => it.Assignment.Id),
            ];

    // Returns the digests that were refused.
    private HashSet<string> NoteRefusals(string name, ListedService? effective, Situation situation)
    {
        var digests = new HashSet<string>();
        var release = effective?.Sources.ToRelease();
        var refused = situation
            .Book.RecordsOf(name)
            .Where(record => record is { Assignment: not null, Report.Refusal.Length: > 0 });
        foreach (var record in refused.ToList())
        {
            assigner.Stop(record.Node, record.Id);
            digests.Add(record.Assignment!.Digest);
            if (record.Assignment.Digest == effective?.Digest)
                situation.Refusals.Note(name, record.Node, release!, record.Report!.Refusal, situation.Now);
        }
        // A node that says beforehand that it can't start the service refuses it too, and the old instance keeps running.
        var key = effective is null ? "" : ServiceFacts.PrepareKeyOf(effective);
        foreach (var (node, _) in outcomeOf(name)?.Duties.Where(it => it.Value.Prepare.ContainsKey(key)) ?? [])
        {
            if (
                situation.Book.Nodes.GetValueOrDefault(node)?.Report.Prepared.GetValueOrDefault(key) is
                { Length: > 0 } problem
            )
                situation.Refusals.Note(name, node, release!, problem, situation.Now);
        }
        situation.Refusals.Forget(name, release, situation.Now);
        return digests;
    }

    private ServiceOutcome StepUnplanned(
        ServiceOutcome outcome,
        IReadOnlyList<PlacedInstance> instances,
        Situation situation,
        PlanningTable table
    )
    {
        _trackers.Remove(outcome.Name);
        // The instances of a list or a version that this daemon can't read are left as they are.
        if (outcome.Versions is null && situation.Restraint is Restraint.None or Restraint.NodesMissing)
        {
            foreach (
                var instance in instances.Where(it =>
                    situation.Intent.Lists.GetValueOrDefault(it.Assignment.List)?.Problem is null
                )
            )
                assigner.Stop(instance.Node, instance.Assignment.Id);
        }
        table.Withdraw(outcome.Name);
        table.Reserve(outcome.Name, Situation.ReservedBy(situation.Book.InstancesOf(outcome.Name)));
        if (
            outcome.Versions is not { } versions
            || situation.Restraint == Restraint.Starting
            || !RequestDesk.Waits(versions, situation.Intent)
        )
            return outcome;
        var (record, order) = requests.Take(versions, [], situation, table);
        return record.Equals(versions.Record)
            ? outcome
            : outcome with
            {
                RolloutChange = RequestDesk.Store(record, order, versions, situation.Catalog),
            };
    }

    private ServiceOutcome StepPlanned(ServiceFacts facts, Situation situation, PlanningTable table)
    {
        var (step, outcome) = facts.Service.IsJob ? StepJob(facts, situation) : StepService(facts, situation, table);
        assigner.Apply(step, facts);
        facts.Places.Conclude(step.Retried);
        outcome = outcome with { Due = Instant.Min(outcome.Due, facts.Places.Wait?.Until ?? Instant.Never) };
        var slots = facts.Plan.Slots.Select(slot => slot.Index).ToHashSet();
        var awaitsOccupant = facts.Plan.Slots.Any(slot => facts.Excluded.ContainsKey(slot.Node));
        return outcome with
        {
            Plan = facts.Plan,
            // Until the nodes have reported, their instances seem to be gone.
            Places = situation.Restraint == Restraint.Starting ? null : facts.Places.Record,
            Ready = step.Ready,
            WaitsFor = step.WaitsFor,
            OverdueEnvoy = facts.Envoy is { IsOverdue: true, IsAwaited: true, HasPermitted: false } envoy
                ? envoy.WaitsFor
                : "",
            Refusal = facts.Refusals.Values.FirstOrDefault() ?? "",
            NeedsSignature = step.Prepares.Count > 0 && facts.Signatures.CheckService(facts.Service) is not null,
            Outdated = step.Outdated,
            OutOfPlace = step.OutOfPlace,
            // An envoy, a rollout or the check of the next node may delay a stop.
            IsStopping =
                facts.Instances.Any(it =>
                    !slots.Contains(it.Assignment.Index) && !step.OutOfPlace.ContainsKey(it.Assignment.Id)
                ) || UnreplacedStops.Interrupted(facts.Plan, facts.Instances).Any(),
            Duties = ServiceDuties.Of(facts, step),
            StopsLast = step.StopsLast,
            Due =
                facts.Order.Wait == OrderWait.Change ? Instant.Min(outcome.Due, situation.Now + StartOrder.LookPeriod)
                : step.StopsLast || facts.Mounts.AwaitsWriter || facts.Named.AwaitsWriter || awaitsOccupant
                    ? Instant.Min(outcome.Due, situation.Now + StopSequence.LookPeriod)
                : outcome.Due,
            Movable = ListMovable(facts),
        };
    }

    private (ServiceStep, ServiceOutcome) StepJob(ServiceFacts facts, Situation situation)
    {
        _trackers.Remove(facts.Service.Name);
        var job = new JobStep(facts, situation.Absent, situation.HeldSinceUnixMs, situation.NowUnixMs);
        var isStored = job.Change is null || situation.Restraint == Restraint.Starting;
        return (
            job,
            new ServiceOutcome(facts.Service.Name, facts.Versions)
            {
                Job = job.State,
                LostJobNode = job.LostNode,
                Writes = isStored ? [] : [new(IntentKeys.Jobs + facts.Service.Name, job.Change.ToByteArray())],
                Due = situation.Now + job.Wait ?? Instant.Never,
            }
        );
    }

    private (ServiceStep, ServiceOutcome) StepService(ServiceFacts facts, Situation situation, PlanningTable table)
    {
        var record = facts.Versions.Record;
        var tracker = record is null ? null : Track(facts.Service.Name, record.Current, situation.Now);
        var wave = tracker?.Prepare(facts, record!, situation.Now);
        var step = new Reconciler(facts, wave);
        step.Run();
        // While it is asleep, that node keeps its files.
        if (situation.Counts.GetValueOrDefault(facts.Service.Name) is { Count: 0, Node: { } last })
            step.Prepares.Add(last);
        var next = tracker?.Conclude(
            facts,
            record!,
            wave,
            step,
            situation.Restraint != Restraint.None,
            situation.Now,
            situation.NowUnixMs
        );
        var outcome = new ServiceOutcome(facts.Service.Name, facts.Versions)
        {
            Rollout = tracker?.State,
            IsWatched = tracker?.IsWatching == true,
            Due = tracker?.Due ?? Instant.Never,
        };
        if (situation.Restraint == Restraint.Starting)
            return (step, outcome);

        var order = default(InfoWrite);
        if (next is null || RequestDesk.Waits(facts.Versions, situation.Intent))
            (next, order) = requests.Take(facts.Versions, facts.Instances, situation, table);
        RolloutHosts.Update(next, facts);
        next.Served = StartOrder.Served(facts);
        var change = next.Equals(record) ? null : RequestDesk.Store(next, order, facts.Versions, situation.Catalog);
        return (step, outcome with { RolloutChange = change });
    }

    private RolloutTracker Track(string name, RolloutSummary rollout, Instant now)
    {
        if (
            !_trackers.TryGetValue(name, out var known)
            || (known.Started, known.Number) != (rollout.StartedUnixMs, rollout.Number)
        )
            _trackers[name] = known = (rollout.StartedUnixMs, rollout.Number, new RolloutTracker(now));
        return known.Tracker;
    }
}
