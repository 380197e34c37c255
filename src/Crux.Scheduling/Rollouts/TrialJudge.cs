using Crux.Contracts.Instances;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Machines.Registry;
using Crux.Scheduling.Healing;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>Watches the new instances of one rollout, and says when one has failed or has passed its trial.</summary>
internal sealed class TrialJudge(Acknowledgements reeves)
{
    /// <summary>So many errors fail an instance, if their rate is above twice the old version's plus <see cref="ErrorMargin"/>.</summary>
    private const int MinErrors = 5;
    private const double ErrorMargin = 0.05;

    /// <summary>A trial waits for so many calls, up to <see cref="CallWait"/>.</summary>
    private const int EnoughCalls = 20;

    private static readonly TimeSpan DefaultHold = TimeSpan.FromSeconds(1),
        CallWait = TimeSpan.FromSeconds(5);

    /// <summary>How long a trial lasts while there are errors, but too few to decide.</summary>
    private static readonly TimeSpan ErrorWait = TimeSpan.FromSeconds(30);

    /// <summary>How long in all an instance that has served may be unhealthy.</summary>
    private static readonly TimeSpan MaxUnhealthy = TimeSpan.FromSeconds(3);

    private readonly OldErrors _old = new();
    private readonly Outage _outage = new();
    private Dictionary<string, Observation> _observed = [];
    private CallCounts? _calls;
    private bool _mustStayUp;

    /// <summary>Whether a dependency is interrupted, or the rollout is halted. Until that ends no instance fails, and none passes.</summary>
    public bool IsSuspended { get; private set; }

    /// <summary>The instances that have failed for good while that was excused. Each gets another start.</summary>
    public List<PlacedInstance> Victims { get; private set; } = [];

    public RolloutFailure? Observe(ServiceFacts facts, Instant now)
    {
        _calls = new CallCounts(facts);
        _old.Observe(facts, _calls.Of);
        IsSuspended = _outage.Observe(facts, now) || facts.Versions.Record is { IsHalted: true };
        _mustStayUp |=
            facts.Instances.Any(it => !facts.IsNew(it) && it.IsServing)
            && (
                facts.Service.Artifact.SelfRegistering
                || facts.Plan.Service.Program is { Ports.Count: > 0 } or { Check: not null }
            );
        var instances = facts.Instances.Where(facts.IsNew).DistinctBy(it => it.Assignment.Id).ToList();
        _observed = instances.ToDictionary(
            it => it.Assignment.Id,
            it => Next(_observed.GetValueOrDefault(it.Assignment.Id) ?? First(it, facts), it, now)
        );
        Victims = instances.FindAll(it => !IsSuspended && _observed[it.Assignment.Id].HasFailedExcused);
        return instances
            .Where(it => !IsSuspended && !Victims.Contains(it))
            .Select(it => FindProblem(it, now) is { } problem ? facts.Blame(it, problem) : null)
            .FirstOrDefault(failure => failure is not null);
    }

    /// <summary>When an instance passes if nothing changes; never while its trial has not begun, or one of its first calls is open.</summary>
    public Instant PassesAt(PlacedInstance? instance, UpdateStep step)
    {
        if (
            instance is null
            || _observed.GetValueOrDefault(instance.Assignment.Id)?.OnTrialSince is not { } since
            || Hangs(instance)
        )
            return Instant.Never;
        var wait =
            CallsOf(instance) is not { } calls ? TimeSpan.Zero
            : IsAbove(calls, _old.Usual) ? ErrorWait
            : reeves.HasCallers && calls.Finished < EnoughCalls ? CallWait
            : TimeSpan.Zero;
        return Instant.Max(since + wait, since + (step.Hold ?? DefaultHold));
    }

    public bool Hangs(PlacedInstance instance) => CallsOf(instance) is { Open: > 0 };

    private static bool IsAbove(CallReport calls, double oldRate) =>
        calls.Failed > calls.Finished * ((2 * oldRate) + ErrorMargin);

    // Without those that are excused.
    private CallReport? CallsOf(PlacedInstance instance) =>
        AllCallsOf(instance) is { } calls
            ? CallCounts.Since(_observed.GetValueOrDefault(instance.Assignment.Id)?.ExcusedCalls ?? new(), calls)
            : null;

    private CallReport? AllCallsOf(PlacedInstance instance) =>
        _calls is null ? instance.Report?.Calls : _calls.Of(instance);

    // A new proctor can't tell which of the earlier errors were excused. A broken version goes on failing.
    private Observation First(PlacedInstance instance, ServiceFacts facts) =>
        instance.Assignment.Epoch < facts.Intent.Epoch && facts.Plan.Service.After.Count > 0
            ? Excuse(new(), instance)
            : new();

    private Observation Excuse(Observation seen, PlacedInstance instance) =>
        seen with
        {
            ExcusedCalls = AllCallsOf(instance) ?? seen.ExcusedCalls,
            ExcusedCrashes = Math.Max(seen.ExcusedCrashes, CrashCount.Of(instance)),
        };

    private Observation Next(Observation before, PlacedInstance instance, Instant now)
    {
        var restarts = instance.Report?.Status.Restarts ?? 0;
        var awayUntil = instance.State == InstanceStates.Unknown ? now + Outage.Recovery : before.AwayUntil;
        if (IsSuspended || now < awayUntil)
        {
            // It begins again as one that has not served yet, so only the deadline limits how long its check may fail.
            return Excuse(before, instance) with
            {
                OnTrialSince = null,
                Restarts = restarts,
                HasServed = false,
                UnhealthyAt = null,
                Unhealthy = TimeSpan.Zero,
                AwayUntil = awayUntil,
                HasFailedExcused = IsSuspended && instance.State == InstanceStates.Failed,
            };
        }

        var since =
            before.OnTrialSince is { } known && restarts == before.Restarts ? known
            : reeves.Allow(instance, TrafficStage.Trial) ? now
            : (Instant?)null;
        var hasServed = instance.IsServing || (before.HasServed && restarts == before.Restarts);
        var isUnhealthy = hasServed && instance.Report?.Status.Phase == InstancePhase.Unhealthy;
        var isOfBoth =
            CallsOf(instance) is { } calls
            && IsAbove(calls, _old.Usual)
            && !IsAbove(calls, _old.RecentOn(instance.Node));
        return before with
        {
            OnTrialSince = instance.IsReady ? since : null,
            Restarts = restarts,
            HasServed = hasServed,
            UnhealthyAt = isUnhealthy ? now : null,
            Unhealthy = before.Unhealthy + (now - (before.UnhealthyAt ?? now)),
            ExcusedCalls = isOfBoth ? AllCallsOf(instance)! : before.ExcusedCalls,
        };
    }

    private string? FindProblem(PlacedInstance instance, Instant now) =>
        (instance.Report, _observed[instance.Assignment.Id]) switch
        {
            // One crash is forgiven, since the restart may cure it.
            ({ } report, var seen)
                when report.Status.Phase == InstancePhase.Failed || CrashCount.Of(instance) > seen.ExcusedCrashes + 1 =>
                $"does not stay up: {report.Status.LastExit}",
            ({ Status.Phase: InstancePhase.Exited }, _) when _mustStayUp =>
                "exited with 0, while the old version serves",
            ({ } report, { UnhealthyAt: not null } seen) when seen.Unhealthy >= MaxUnhealthy =>
                $"is unhealthy: {report.Status.Reason}",
            (not null, var seen)
                when CallsOf(instance) is { } calls
                    && IsAbove(calls, _old.Usual)
                    && (
                        calls.Failed >= MinErrors
                        || (calls.Failed >= calls.Finished && now >= seen.OnTrialSince + ErrorWait)
                    ) => $"answered {calls.Failed} of {calls.Finished} calls with an error or too late",
            _ => null,
        };

    private sealed record Observation
    {
        public Instant? OnTrialSince { get; init; }

        public int Restarts { get; init; }

        public bool HasServed { get; init; }

        public Instant? UnhealthyAt { get; init; }

        public TimeSpan Unhealthy { get; init; }

        /// <summary>Until when its errors are put down to the absence of its node.</summary>
        public Instant AwayUntil { get; init; } = Instant.Zero;

        public CallReport ExcusedCalls { get; init; } = new();

        public int ExcusedCrashes { get; init; }

        public bool HasFailedExcused { get; init; }
    }
}
