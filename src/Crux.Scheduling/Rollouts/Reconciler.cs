using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Rollouts;

/// <summary>
/// Decides the next starts, stops and stages that bring one service closer to its plan. A serving instance is stopped only after its replacement serves,
/// unless the two can't run together. Outside a rollout, at most a quarter of the instances are being replaced at a time.
/// </summary>
/// <param name="wave">The limits that a rollout sets; null outside one.</param>
internal sealed class Reconciler(ServiceFacts facts, Wave? wave) : ServiceStep
{
    // The lease separates only instances that are both exclusive.
    private readonly bool _changesExclusive = facts.Live.Any(assignment =>
        assignment.Exclusive != facts.Plan.Service.Program.IsExclusive
    );

    // Two processes must never write to one mount, unless its line says 'shared'.
    private readonly bool _stopsFirst = facts.Plan.Service.StopsFirst;

    // An instance that was refused and has no other node is as unavailable as one that is starting.
    private int _unavailable = wave is null ? Math.Min(facts.Plan.Unplaced, facts.Refusals.Count) : 0;

    /// <summary>Indexes that a hold leaves empty. As many instances beyond a lowered count keep serving for them.</summary>
    private int _gaps = facts.IsHeld
        ? facts.Plan.Slots.Count(slot => !facts.At(slot.Index).Any(instance => instance.IsUp))
        : 0;

    private bool _hasBegunRestart;

    protected override ServiceFacts Facts => facts;

    public void Run()
    {
        if (facts.Named.Move is { Phase: MovePhase.Cutover } move)
        {
            StopFor(move);
            return;
        }
        var missing = new List<Slot>();
        foreach (var slot in Plan.Slots)
        {
            if (wave?.Includes(slot.Index) == false)
                KeepOld(slot, wave.Fallback);
            else if (facts.Newcomer(slot) is { } current)
                Promote(slot, current);
            else
                missing.Add(slot);
        }
        foreach (var slot in missing.OrderBy(slot => facts.At(slot.Index).Any(instance => instance.IsServing)))
            Fill(slot);
        var misplaced = Plan.Misplaced.ToDictionary(it => it.Slot.Index);
        foreach (
            var index in facts
                .Instances.Select(instance => instance.Assignment.Index)
                .Except(Plan.Slots.Select(slot => slot.Index))
                .Order()
        )
            RetireUnplanned(index, misplaced.GetValueOrDefault(index));
        Stops.AddRange(facts.Instances.Where(facts.IsOnOrphan).Except(Stops).ToList());
        FollowMoves();
        FollowCopies();
        if (Starts.RemoveAll(start => !facts.Writers.Admit(start.Version, start.Slot.Index)) > 0)
            WaitsFor = "its storage, which the older image gets only if the newer one has stopped without changing it";
        if (wave?.AwaitsOthers == true)
            WaitsFor = facts.Order.Unmet!;
        if (facts.Envoy is { IsAwaited: true } envoy)
            WaitsFor = envoy.WaitsFor;
    }

    // All users of a group stop at once, whatever they come after: the last pass begins only when none is left.
    private void StopFor(VolumeMove move)
    {
        var moves = facts.Volumes.Moves;
        var mayStop =
            moves.IsConnected(MoveRecords.NodeOf(move.FromId)) && moves.IsConnected(MoveRecords.NodeOf(move.ToId));
        Stops.AddRange(facts.Instances.Where(it => mayStop && facts.Envoy?.PermitsStop(it.Assignment.Index) != false));
        WaitsFor = $"its volumes to reach {move.To}";
    }

    private void FollowMoves()
    {
        if (facts.Named.Destination is { } next && facts.Instances.Count > 0 && facts.Volumes.Moves.IsConnected(next))
            Prepares.Add(next);
        // The folder of its name may hold only named volumes, which need not even be its own.
        if (Plan.Service.Program.Volumes.Count == 0 || facts.Named.IsTied)
            return;
        // Until its bindings name the new node, an instance would start there with an empty volume.
        Starts.RemoveAll(start => facts.Volumes.Moves.FindCutover(start.Slot.Index) is not null);
        // A draining node has no slot, and gets its instance back all the same.
        var unplanned = facts
            .Volumes.Interrupted.Union(facts.Volumes.Stranded)
            .Where(it => it.Index < Plan.Wanted && Plan.Slots.All(slot => slot.Index != it.Index))
            .Where(it => facts.At(it.Index).All(old => facts.Replicas.IsFenced(old.Node, old.Assignment)));
        foreach (var slot in unplanned.Where(it => facts.Volumes.Moves.IsConnected(it.Node)))
        {
            if (facts.FindObstacle(slot) is { } obstacle)
                WaitsFor = obstacle;
            else
                Starts.Add((slot, Service, TrafficStage.Active));
        }
    }

    private void FollowCopies()
    {
        Stops.AddRange(facts.Instances.Where(facts.Replicas.MustPause).Except(Stops).ToList());
        Prepares.UnionWith(facts.Instances.SelectMany(facts.Replicas.StandbysOf));
        // An index whose folder is on a lost node has no slot that could wait.
        if (Plan.Unplaced > 0 && WaitsFor.Length == 0 && !facts.Intent.Replicas.IsEmpty)
        {
            var unplaced = Enumerable.Range(0, Plan.Wanted).Except(Plan.Slots.Select(slot => slot.Index));
            var waits = unplaced.Select(index => facts.Replicas.FindOutage(Service, index));
            WaitsFor = waits.FirstOrDefault(wait => wait is not null) ?? "";
        }
    }

    // An index that has instances and no slot. Without a misplacement, a lower fixed count has given it up.
    private void RetireUnplanned(int index, Misplacement? misplacement)
    {
        var best = facts.At(index).Where(it => !facts.IsOnOrphan(it)).MinBy(it => (it.Stage, !it.IsServing));
        if (_gaps > 0 && misplacement is null && best is { IsServing: true } && !facts.HasStorage(best))
        {
            _gaps--;
            Retire(facts.At(index), instance => instance == best);
            return;
        }
        var kept =
            misplacement is not null && best is not null && !StopRules.Permits(facts, misplacement, best) ? best : null;
        var user =
            kept is null && best is { IsUp: true } && facts.IsDraining(best.Node) ? facts.FindUser(best.Node) : null;
        if (user is not null)
        {
            StopsLast = true;
            WaitsFor = $"{user} to leave {facts.Nodes[best!.Node].Inventory.Name}, before it stops there";
        }
        var isHeld = user is not null || (kept is null && facts.Envoy?.PermitsStop(index) == false);
        // While none is known to serve, any of them may have begun to since its last report.
        var isUndecided = kept is { IsServing: false };
        Retire(facts.At(index), instance => isHeld || instance == kept || (isUndecided && IsWorthKeeping(instance)));
        if (kept is null)
            return;
        OutOfPlace[kept.Assignment.Id] = misplacement!.Reason;
        if (facts.IsCurrent(kept) && !facts.IsDraining(kept.Node))
            Outdated.Remove(kept.Assignment.Id);
    }

    private void Promote(Slot slot, PlacedInstance current)
    {
        if (current.IsReady)
            Ready += current.Report!.Status.FilesDigest == Service.FilesDigest ? 1 : 0;
        // An instance of the old version with troubles of its own must not hold a revert up.
        else if (wave is null || current.Stage != TrafficStage.Active)
            _unavailable++;
        var stage = wave?.OnTrial.Contains(slot.Index) == true ? TrafficStage.Trial : TrafficStage.Active;
        Stages.Add(
            (
                current,
                current.IsReady || wave is null ? stage
                : stage == TrafficStage.Trial && current.Report is not null ? TrafficStage.Staged
                : current.Stage
            )
        );
        if (facts.At(slot.Index).Count > 1)
            RetireOthers(slot, current);
    }

    private void RetireOthers(Slot slot, PlacedInstance current)
    {
        var hasTakenOver = current.IsReady && (wave is null || wave.Reeves.Allow(current, TrafficStage.Active));
        Retire(facts.At(slot.Index).Where(instance => instance != current), instance =>
            !hasTakenOver && CanOverlap(instance, slot)
        );
    }

    private void Fill(Slot slot)
    {
        var old = facts.At(slot.Index).ToList();
        var inTheWay = old.FindAll(instance => Conflicts(instance, slot));
        var obstacle = facts.IsHeld ? ServiceFacts.Held : facts.FindObstacle(slot);
        if (
            !_changesExclusive
            && old.Exists(instance => instance.IsServing)
            && _unavailable >= (wave?.Size ?? UpdatePolicy.Quarter.SizeOf(Plan.Wanted))
        )
            obstacle ??= "its other instances to serve, before more are replaced";
        // Never stop what can't start again. The node is asked last, so that its answer is fresh.
        if (obstacle is null && old.Exists(instance => MustStopFirst(instance, slot)))
        {
            Prepares.Add(slot.Node);
            obstacle = facts.FindUnready(slot.Node);
            _unavailable += obstacle is null ? 0 : 1;
        }
        if (obstacle is null && facts.Envoy?.Permits(slot.Index) == false)
            obstacle = facts.Envoy.WaitsFor;
        if (obstacle is not null)
        {
            WaitsFor = obstacle;
            Retire(old, instance => !IsSpare(instance));
            return;
        }
        _unavailable++;
        Retire(old, instance => !_changesExclusive && CanOverlap(instance, slot));
        if (_changesExclusive || AwaitsOtherNode(slot))
            WaitsFor = "its old instances to exit";
        else if (inTheWay.TrueForAll(CanStop))
            Starts.Add((slot, Service, wave is null ? TrafficStage.Active : TrafficStage.Staged));
    }

    // On one node the dean starts the new instance as soon as the old one has exited. It knows nothing of other nodes.
    private bool AwaitsOtherNode(Slot slot) =>
        _stopsFirst
        && facts
            .At(slot.Index)
            .Where(it => !facts.Replicas.IsFenced(it.Node, it.Assignment))
            .Select(it => it.Node)
            .Concat(facts.Leaving[slot.Index])
            .Any(node => node != slot.Node);

    // For an index that the rollout has not reached. It still survives the loss or the drain of its node.
    private void KeepOld(Slot slot, ListedService? fallback)
    {
        var old = facts.At(slot.Index).Where(instance => !facts.IsNew(instance) && !IsSpare(instance)).ToList();
        var restarted = ChooseRestarted(slot, old, fallback);
        var kept = old.Except(restarted)
            .Where(instance => !facts.IsDraining(instance.Node))
            .MaxBy(instance => (instance.IsReady, instance.Node == slot.Node));
        if (kept is null && (facts.IsHeld || facts.Envoy?.Permits(slot.Index) == false))
            return;
        // What must stop first follows from the old version too, which is the one that starts.
        var inTheWay = restarted.FindAll(instance =>
            Conflicts(instance, slot)
            || fallback!.Statement.StopsFirst
            || facts.PassesFilesOn(instance, slot, fallback)
            || instance.Assignment.FixedPorts.Count > 0
        );
        Retire(facts.At(slot.Index), instance =>
            instance == kept || (kept is not { IsReady: true } && old.Except(inTheWay).Contains(instance))
        );
        // The new version of an exclusive instance must not start before the changes that it comes after.
        var isExclusive = Plan.Service.Program.IsExclusive || fallback?.Statement.Program.IsExclusive == true;
        if (
            kept is null
            && fallback is not null
            && (!isExclusive || (wave!.AwaitsOthers && facts.At(slot.Index).Count + facts.Leaving.Count == 0))
            && facts.Order.UnmetOfMain is null
            && facts.At(slot.Index).Where(facts.IsNew).Concat(inTheWay).All(CanStop)
            && !AwaitsOtherNode(slot)
            && facts.Places.Wait is null
            && facts.FindOccupant(slot) is null
            && facts.ClaimStorage(slot, fallback) is null
        )
            Starts.Add((slot, fallback, TrafficStage.Active));
    }

    // A rollout that waits for others may do so for days. Meanwhile a restart gives the old version again, one index at a time.
    private List<PlacedInstance> ChooseRestarted(Slot slot, List<PlacedInstance> old, ListedService? fallback)
    {
        var due = old.FindAll(it =>
            facts.NeedsRestart(it) || facts.Intent.HasRestarted(Service.Name, it.Assignment.Restart)
        );
        if (due.Count == 0 || !wave!.AwaitsOthers || fallback is null || facts.IsHeld || facts.Envoy is not null)
            return [];
        var hasBegun = due.Count < old.Count || due.Exists(it => it.Stage == TrafficStage.Retiring);
        if (hasBegun)
            return due;

        // Never stop what can't start again.
        var canStart =
            facts.Signatures.CheckService(fallback) is null
            && facts.Order.UnmetOfMain is null
            && due.TrueForAll(it => it.Node == slot.Node);
        var areOthersSettled = !_hasBegunRestart && Plan.Slots.All(it => it == slot || IsSettled(it));
        if (!canStart || (due.Exists(it => it.IsServing) && !areOthersSettled))
            return [];
        _hasBegunRestart = true;
        return due;

        bool IsSettled(Slot other) => facts.At(other.Index) is [{ IsServing: true, Stage: TrafficStage.Active }];
    }

    // An instance that never passed its trial, or has been replaced, and that no caller depends on.
    private bool IsSpare(PlacedInstance old) =>
        old.Stage != TrafficStage.Active
        && (
            facts.At(old.Assignment.Index).Any(other => other is { Stage: TrafficStage.Active, IsServing: true })
            || (!old.IsServing && old.Stage != TrafficStage.Retiring)
        );

    // One that has not started, or has ended for good, loses nothing by stopping.
    private bool MustStopFirst(PlacedInstance old, Slot replacement) =>
        old.State is not (InstanceStates.Pending or InstanceStates.Failed or InstanceStates.Exited)
        && (_changesExclusive || Conflicts(old, replacement) || (wave is null && !IsWorthKeeping(old)));

    private bool CanOverlap(PlacedInstance old, Slot replacement) =>
        (wave is null ? IsWorthKeeping(old) : !IsSpare(old)) && !Conflicts(old, replacement);

    // One whose node is away may still serve. One that nobody has asked to replace may have begun to serve since its last report.
    private bool IsWorthKeeping(PlacedInstance old) =>
        old.IsServing
        || old.State == InstanceStates.Unknown
        || (old.IsUp && !facts.NeedsRestart(old) && facts.IsCurrent(old) && !facts.IsDraining(old.Node));

    private bool Conflicts(PlacedInstance old, Slot replacement) =>
        _stopsFirst
        || old.Assignment.Exclusive
        || Plan.Service.Program.IsExclusive
        || facts.PassesFilesOn(old, replacement, Service)
        || (Plan.Service.Program.Volumes.Count > 0 && old.Assignment.VolumeIds.Any(id => IsIn(id, replacement)))
        || (old.Assignment.Beside.Length > 0 && old.Assignment.Beside == facts.Pairs?.MainAt(replacement))
        || (old.Node == replacement.Node && Plan.Service.Program.FixedPorts.Any(old.Assignment.FixedPorts.Contains));

    // One instance at a time runs under the uids of a folder.
    private static bool IsIn(VolumeId id, Slot slot) => (id.Service, id.Index) == (slot.Service, slot.Index);

    // In a rollout, callers are moved away first.
    private bool CanStop(PlacedInstance old) =>
        wave is null || !old.IsServing || wave.Reeves.Allow(old, TrafficStage.Retiring);

    private void Retire(IEnumerable<PlacedInstance> instances, Func<PlacedInstance, bool> stays)
    {
        foreach (var instance in instances)
        {
            if (!stays(instance) && CanStop(instance))
            {
                Stops.Add(instance);
                continue;
            }
            Outdated.Add(instance.Assignment.Id);
            Stages.Add(
                (
                    instance,
                    !stays(instance) ? TrafficStage.Retiring
                    : instance.Stage == TrafficStage.Retiring ? TrafficStage.Active
                    : instance.Stage
                )
            );
        }
    }
}
