using Crux.Contracts.Instances;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Machines.Registry;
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

    private Dictionary<string, Observation> _observed = [];
    private CallCounts? _calls;
    private double _oldErrorRate;
    private bool _mustStayUp;

    public RolloutFailure? Observe(ServiceFacts facts, Instant now)
    {
        _calls = new CallCounts(facts);
        var old = facts
            .Instances.Where(it => it.Assignment.Digest == facts.Versions.Previous?.Digest)
            .Select(CallsOf)
            .OfType<CallReport>()
            .ToList();
        _oldErrorRate = Math.Max(
            _oldErrorRate,
            old.Sum(calls => (double)calls.Failed) / Math.Max(1, old.Sum(calls => (double)calls.Finished))
        );
        _mustStayUp |=
            facts.Instances.Any(it => !facts.IsNew(it) && it.IsServing)
            && (
                facts.Service.Artifact.SelfRegistering
                || facts.Plan.Service.Program is { Ports.Count: > 0 } or { Check: not null }
            );
        var instances = facts.Instances.Where(facts.IsNew).DistinctBy(it => it.Assignment.Id).ToList();
        _observed = instances.ToDictionary(
            it => it.Assignment.Id,
            it => Next(_observed.GetValueOrDefault(it.Assignment.Id), it, now)
        );
        return instances
            .Select(it => FindProblem(it, now) is { } problem ? facts.Blame(it, problem) : null)
            .FirstOrDefault(failure => failure is not null);
    }

    /// <summary>When an instance passes if nothing changes; never while its trial has not begun, or one of its first calls is open.</summary>
    public Instant PassesAt(PlacedInstance? instance, UpdateStep step)
    {
        if (
            instance is null
            || _observed.GetValueOrDefault(instance.Assignment.Id).OnTrialSince is not { } since
            || Hangs(instance)
        )
            return Instant.Never;
        var wait =
            CallsOf(instance) is not { } calls ? TimeSpan.Zero
            : IsErrorRateHigh(calls) ? ErrorWait
            : reeves.HasCallers && calls.Finished < EnoughCalls ? CallWait
            : TimeSpan.Zero;
        return Instant.Max(since + wait, since + (step.Hold ?? DefaultHold));
    }

    public bool Hangs(PlacedInstance instance) => CallsOf(instance) is { Open: > 0 };

    private CallReport? CallsOf(PlacedInstance instance) =>
        _calls is null ? instance.Report?.Calls : _calls.Of(instance);

    private bool IsErrorRateHigh(CallReport calls) =>
        calls.Failed > calls.Finished * ((2 * _oldErrorRate) + ErrorMargin);

    private Observation Next(Observation before, PlacedInstance instance, Instant now)
    {
        var restarts = instance.Report?.Status.Restarts ?? 0;
        var since =
            before.OnTrialSince is { } known && restarts == before.Restarts ? known
            : reeves.Allow(instance, TrafficStage.Trial) ? now
            : (Instant?)null;
        var hasServed = instance.IsServing || (before.HasServed && restarts == before.Restarts);
        var isUnhealthy = hasServed && instance.Report?.Status.Phase == InstancePhase.Unhealthy;
        return new(
            instance.IsReady ? since : null,
            restarts,
            hasServed,
            isUnhealthy ? now : null,
            before.Unhealthy + (now - (before.UnhealthyAt ?? now))
        );
    }

    private string? FindProblem(PlacedInstance instance, Instant now) =>
        (instance.Report, _observed[instance.Assignment.Id]) switch
        {
            // One crash is forgiven, since the restart may cure it.
            (
                {
                    Status: { Phase: InstancePhase.Failed }
                        or { Phase: InstancePhase.Backoff, Restarts: > 0 }
                        or { Restarts: > 1 }
                } report,
                _
            ) => $"does not stay up: {report.Status.LastExit}",
            ({ Status.Phase: InstancePhase.Exited }, _) when _mustStayUp =>
                "exited with 0, while the old version serves",
            ({ } report, { UnhealthyAt: not null } seen) when seen.Unhealthy >= MaxUnhealthy =>
                $"is unhealthy: {report.Status.Reason}",
            (not null, var seen)
                when CallsOf(instance) is { } calls
                    && IsErrorRateHigh(calls)
                    && (
                        calls.Failed >= MinErrors
                        || (calls.Failed >= calls.Finished && now >= seen.OnTrialSince + ErrorWait)
                    ) => $"answered {calls.Failed} of {calls.Finished} calls with an error or too late",
            _ => null,
        };

    private readonly record struct Observation(
        Instant? OnTrialSince,
        int Restarts,
        bool HasServed,
        Instant? UnhealthyAt,
        TimeSpan Unhealthy
    );
}
