using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Machines.Registry;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>
/// Drives one rollout. It holds only timers, which a new proctor starts again; what must last is in the record,
/// and a change to that takes effect once it is stored.
/// </summary>
internal sealed class RolloutTracker
{
    /// <summary>How often time limits are checked while nothing happens.</summary>
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(1);

    private readonly Acknowledgements _reeves = new();
    private readonly TrialJudge _judge;
    private readonly RolloutWatch _watch = new();
    private readonly Dictionary<int, Instant> _gaps = [];
    private RolloutFailure? _failure;
    private (int Wave, int Height) _best;
    private Instant _progressAt;
    private TimeSpan _longestGap;
    private bool _isFallbackRefused,
        _isBackwards,
        _awaitedOthers;

    public RolloutTracker(Instant began) => (_judge, _progressAt) = (new TrialJudge(_reeves), began);

    public RolloutState State { get; private set; } = new();

    /// <summary>Whether all instances are replaced and serve, so that only the watch is left.</summary>
    public bool IsWatching { get; private set; }

    /// <summary>When it must be stepped again even if nothing changes.</summary>
    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>The limits for this step's starts and stops; null if there are none.</summary>
    public Wave? Prepare(ServiceFacts facts, RolloutRecord record, Instant now)
    {
        if (record.IsBackwards != _isBackwards)
            (_isBackwards, _failure, _best, _progressAt) = (record.IsBackwards, null, default, now);
        if (!record.MovesCallers)
            return null;
        _reeves.Update(facts, now);
        if (!record.IsGuarded)
            return Wave.Unguarded(facts, _reeves);
        // A node that never ran the service may refuse every version of it.
        _failure ??= _judge.Observe(facts, now)
            ?? record
                .Hosts.Where(host => RefusesVersion(facts, RolloutHosts.IdOf(host)))
                .Select(host => new RolloutFailure(
                    $"{host.Name} refused it: {facts.Refusals[RolloutHosts.IdOf(host)].TrimEnd('.')}"
                ))
                .FirstOrDefault();
        // The record has that failure now. After a resume only a new one counts.
        if (record.IsHalted)
            _failure = null;
        _isFallbackRefused |= facts.IsPreviousRefused;
        return Wave.Guarded(facts, record, _failure is not null && facts.Writers.AllowRevert, _reeves) with
        {
            Fallback = _isFallbackRefused ? null : facts.Versions.Previous,
        };
    }

    /// <summary>Looks at the step's result, and returns the record as it should be now.</summary>
    /// <param name="isHolding">Whether proctor holds back, so that no time counts.</param>
    public RolloutRecord Conclude(
        ServiceFacts facts,
        RolloutRecord record,
        Wave? wave,
        Reconciler step,
        bool isHolding,
        Instant now,
        long nowUnixMs
    )
    {
        var next = record.Clone();
        IsWatching = false;
        State = new RolloutState
        {
            Summary = record.Current,
            State = RolloutStates.Of(record.Current.Phase),
            StateId = record.StateId,
        };
        Due = record.MovesCallers ? now + LookPeriod : Instant.Never;
        if (!record.IsUnderWay)
        {
            DescribeEnd(record);
            return next;
        }
        var ladder = new Ladder(facts, _reeves);
        var passesAt =
            wave is { IsFull: true } && wave.Approved.Count < facts.Plan.Slots.Count
                ? PassesAt(facts, record, wave, now)
                : Instant.Never;
        var needsPromotion = facts.Policy.StepOf(record.Wave).NeedsPromotion && wave?.OnTrial.Count > 0;
        var fault = FindFault(facts, step);
        // With no instance, nothing has tried the new version. To end now would promote it for the next count.
        var isStopped = record.IsGuarded && facts.Plan.Wanted == 0;
        var isComplete = ladder.IsComplete && !isStopped;
        var isSuspended = record.IsGuarded && _judge.IsSuspended;
        var doneAt = _watch.EndsAt(facts, record.IsGuarded, isComplete && !isSuspended, now);
        var unmet = isComplete || !record.MovesCallers ? null : facts.Order.Unmet;
        var isBlocked = unmet is not null && facts.Order.Wait is OrderWait.FailedJob or OrderWait.Revert;
        // The whole deadline is left when the wait for a dependency ends, however long that took.
        var hasWaited = _awaitedOthers && unmet is null;
        _awaitedOthers = unmet is not null;
        IsWatching = isComplete && _failure is null;
        var isExcused =
            isHolding
            || isSuspended
            || hasWaited
            || facts.Places.Wait is not null
            || facts.Order.Wait == OrderWait.Change
            || record.Paused
            || isStopped
            || facts.Envoy?.HasPermitted == true
            || Instant.Min(passesAt, doneAt) != Instant.Never;
        var isOverdue = IsOverdue(facts, (record.Wave, ladder.Rungs.Sum()), isExcused, now);
        // The new version is not to blame for a dependency, nor for a node that can't start anything.
        var awaitsSickNode = fault is { Id: "" } && facts.Refusals.Keys.Any(node => !RefusesVersion(facts, node));
        var isTooSlow = isOverdue && fault is not null && record.IsGuarded && unmet is null && !awaitsSickNode;
        // A program that has begun to convert its files must not be stopped halfway.
        if (isTooSlow && facts.Writers.AllowRevert)
            _failure ??= fault! with
            {
                Reason = $"no progress for {DeadlineOf(facts).TotalSeconds:0} s: {fault.Reason}",
            };
        var isSpared = isTooSlow && !facts.Writers.AllowRevert;
        MeasureGaps(facts, step, now);
        if (record.IsGuarded)
        {
            step.Stops.AddRange(_judge.Victims);
            step.Retried.AddRange(_judge.Victims);
        }

        // A revert does not wait for the old version to recover from troubles of its own.
        var isBack =
            record.IsBackwards
            && ladder.IsClean
            && facts.Writers.AreGone
            && step.Starts.Count == 0
            && !facts.Instances.Any(IsComing);
        if (_failure is not null)
            Fail(next, _failure, facts.Writers);
        // It has written while it was being stopped.
        else if (record.IsBackwards && facts.Writers.HasWritten)
            next.Halt(new(record.Current.Reason, record.Current.FailedId, record.Current.FailedNode));
        else if (isBack || (doneAt <= now && (!record.IsBackwards || facts.Writers.AreGone)))
            (next.Current.Phase, next.Current.EndedUnixMs, next.Current.Instances) = (
                record.IsBackwards ? RolloutPhase.Reverted : RolloutPhase.Done,
                nowUnixMs,
                ladder.Rungs[^1]
            );
        else if (doneAt != Instant.Never)
            Due = doneAt > now ? doneAt : Due;
        else if (!needsPromotion && passesAt <= now)
            next.Wave++;
        else if (!needsPromotion)
            Due = Instant.Min(Due, passesAt);
        facts.Writers.WriteTo(next);
        next.Current.GapMs = Math.Max(next.Current.GapMs, (long)_longestGap.TotalMilliseconds);

        State.State =
            record.IsHalted ? RolloutStates.Halted
            : record.Paused ? RolloutStates.Paused
            : isSpared || ((isOverdue || isBlocked) && _failure is null) ? RolloutStates.Stalled
            : State.State;
        State.KeepsImage = record.IsHalted || isSpared;
        if (State.State == RolloutStates.Stalled && fault is { Id.Length: > 0 })
            State.Summary = new RolloutSummary(record.Current) { FailedId = fault.Id, FailedNode = fault.Node };
        var hasOnlyNew = State.KeepsImage && ladder.IsClean;
        State.DelaysRestart = record.IsGuarded && wave is { AwaitsOthers: false } && !isComplete && !hasOnlyNew;
        State.NeedsOperator = record.Paused || needsPromotion;
        State.Instances = facts.Plan.Slots.Count;
        State.Rungs.AddRange(ladder.Rungs);
        State.UnknownNodes.AddRange(RolloutHosts.Unreachable(record, facts).Select(host => host.Name));
        State.WaitsFor =
            record.IsHalted ? $"it is not reverted, because {WhyKept(facts.Writers)}"
            : isSpared ? $"{fault!.Reason}; it is not reverted, because {WhyKept(facts.Writers)}"
            : record.Paused ? $"paused until 'crux update resume {facts.Service.Name}'"
            : isStopped ? RolloutStates.WaitsForCount
            : unmet is not null && _failure is null ? $"it waits for {unmet}"
            : isSuspended ? "a service that it comes after is interrupted, and errors meanwhile do not count"
            : isComplete && _failure is null
                ? $"all serve, and the new version is watched for {facts.Policy.Watch.TotalSeconds:0.#} s"
            : passesAt == Instant.Never ? (_failure ?? fault)?.Reason ?? FindDelay(facts, step)
            : needsPromotion ? $"the canary serves until 'crux update promote {facts.Service.Name}'"
            : $"wave {record.Wave + 1} is on trial for {Math.Max(1, Math.Ceiling((passesAt - now).TotalSeconds))} s more";
        return next;
    }

    // While a node has yet to look at the storage, the record stays as it is.
    private static void Fail(RolloutRecord next, RolloutFailure failure, StorageWriters writers)
    {
        if (writers.HasWritten)
            next.Halt(failure);
        else if (writers.AllowRevert)
            next.Revert(failure);
    }

    private static string WhyKept(StorageWriters writers) =>
        $"the new image {(writers.HasWritten ? "has" : "may have")} written to its storage";

    // A node whose disk is full or broken refuses every version.
    private static bool RefusesVersion(ServiceFacts facts, NodeId node) =>
        facts.Refusals.TryGetValue(node, out var reason)
        && !reason.Contains(Assignments.TakesNone, StringComparison.Ordinal)
        && facts.Nodes.GetValueOrDefault(node)?.Disk.IsFull != true;

    private static bool IsComing(PlacedInstance instance) =>
        instance.IsServing
            ? instance.Stage != TrafficStage.Active
            : instance.State == InstanceStates.Pending
                || instance.Report?.Status is { Phase: InstancePhase.Starting or InstancePhase.NoLease, Restarts: 0 };

    // What the new version may be to blame for.
    private RolloutFailure? FindFault(ServiceFacts facts, Reconciler step)
    {
        if (
            facts.Instances.LastOrDefault(it =>
                facts.IsNew(it) && it.State != InstanceStates.Unknown && (!it.IsReady || _judge.Hangs(it))
            ) is
            { } slow
        )
            return facts.Blame(
                slow,
                slow.IsReady
                    ? "has not answered all of its first calls"
                    : $"is {slow.State}{(slow.Report?.Status.Reason is { Length: > 0 } reason ? $": {reason}" : "")}"
            );
        if (facts.Envoy is { IsAwaited: true })
            return null;
        if (step.WaitsFor.Length > 0)
            return new RolloutFailure($"it waits for {step.WaitsFor.TrimEnd('.')}");
        return facts.Plan.Unplaced > 0
            ? new RolloutFailure($"no node can take {facts.Plan.Unplaced} of its instances")
            : null;
    }

    private string FindDelay(ServiceFacts facts, Reconciler step)
    {
        if (facts.Restraint is Restraint.NodesMissing or Restraint.StoreInDoubt)
            return $"it waits for {ServiceFacts.Held}";
        if (
            facts.Instances.FirstOrDefault(it => !facts.IsNew(it) && step.OutOfPlace.ContainsKey(it.Assignment.Id)) is
            { } stray
        )
            return facts.Blame(stray, "is out of place, and stays until the list is applied with --allow-stop").Reason;
        if (facts.Envoy is { IsAwaited: true } envoy)
            return $"it waits for {envoy.WaitsFor.TrimEnd('.')}";
        if (facts.Instances.FirstOrDefault(it => it.State == InstanceStates.Unknown) is { } away)
            return $"{facts.Nodes[away.Node].Inventory.Name} is away";
        if (facts.Leaving.Count > 0)
            return $"an old instance on {facts.Nodes[facts.Leaving.First().First()].Inventory.Name} is stopping";
        return
            facts.Instances.FirstOrDefault(it =>
                facts.IsNew(it) && it.Stage == TrafficStage.Active && !_reeves.Confirm(it, it.Stage)
            )
                is { } unseen
            && _reeves.FindLaggard(unseen) is { } node
            ? $"{node} does not offer a new instance to its clients yet"
            : "";
    }

    private Instant PassesAt(ServiceFacts facts, RolloutRecord record, Wave wave, Instant now) =>
        facts
            .Plan.Slots.Where(slot => wave.OnTrial.Contains(slot.Index))
            .Select(slot => _judge.PassesAt(facts.Newcomer(slot), facts.Policy.StepOf(record.Wave)))
            .DefaultIfEmpty(now)
            .Max();

    private bool IsOverdue(ServiceFacts facts, (int, int) progress, bool isExcused, Instant now)
    {
        // The instances of a node that is away are soon placed elsewhere, and those of a new wave start low.
        if (isExcused || progress.CompareTo(_best) > 0 || facts.Instances.Any(it => it.State == InstanceStates.Unknown))
            (_best, _progressAt) = (progress, now);
        var stopping =
            facts.Leaving.Count > 0
                ? facts.Versions.Runnable.Max(it => TimeSpan.FromMilliseconds(it.SpecFor("", 0).StopWithinMs))
                : TimeSpan.Zero;
        return now >= _progressAt + DeadlineOf(facts) + stopping;
    }

    // Unless the block has a deadline of its own, an instance that is starting gets the time that its check allows it.
    private static TimeSpan DeadlineOf(ServiceFacts facts)
    {
        var deadline = facts.Policy.Deadline;
        if (deadline != UpdatePolicy.DefaultDeadline)
            return deadline;
        var allowed = facts.Instances.Select(it => TimeSpan.FromMilliseconds(it.Report?.Status.StartWithinMs ?? 0));
        return allowed.Append(deadline).Max();
    }

    private void MeasureGaps(ServiceFacts facts, Reconciler step, Instant now)
    {
        foreach (
            var (index, since) in _gaps
                .Where(gap =>
                    facts.At(gap.Key).Any(it => it.IsReady) || facts.Plan.Slots.All(slot => slot.Index != gap.Key)
                )
                .ToList()
        )
        {
            _longestGap = now - since > _longestGap ? now - since : _longestGap;
            _gaps.Remove(index);
        }
        foreach (
            var stop in step.Stops.Where(stop =>
                stop.IsServing && !facts.At(stop.Assignment.Index).Except(step.Stops).Any(it => it.IsServing)
            )
        )
        {
            if (facts.Plan.Slots.Any(slot => slot.Index == stop.Assignment.Index))
                _gaps.TryAdd(stop.Assignment.Index, now);
        }
    }

    private void DescribeEnd(RolloutRecord record)
    {
        State.State = record.Hosts.Count > 0 && !record.IsBackwards ? RolloutStates.Unconfirmed : State.State;
        State.Instances = record.Current.Instances;
        State.Rungs.AddRange(RolloutStates.Rungs.Select(_ => record.Current.Instances));
        State.UnknownNodes.AddRange(record.Hosts.Select(host => host.Name));
    }
}
