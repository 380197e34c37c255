using Crux.Intent.Snapshots;
using Crux.Machines.Registry;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>How far others can count on a service at present.</summary>
/// <param name="InterruptedSince">Since when an index has no instance for its callers, without a fault of its program; null if none has.</param>
/// <param name="StartingSince">Since when an instance of the effective version has run without being ready; null if none has.</param>
/// <param name="IsRestarting">Whether an instance is yet to be replaced for <c>crux restart</c>.</param>
public readonly record struct Availability(Instant? InterruptedSince, Instant? StartingSince, bool IsRestarting)
{
    /// <summary>The value after a step.</summary>
    internal Availability Next(
        ServiceOutcome outcome,
        IReadOnlyList<PlacedInstance> instances,
        IntentSnapshot intent,
        Instant now
    )
    {
        if (outcome is not { Plan: { Service.Program.IsJob: false } plan, Versions.Effective: { } service })
            return default;

        // A crash outside a rollout is the program's own doing.
        var isReplacing = outcome.Versions.Record?.MovesCallers == true;
        var covered = instances
            .Where(it => IsOffered(it) || (!isReplacing && HasFailed(it)))
            .Select(it => it.Assignment.Index)
            .ToHashSet();
        var isInterrupted =
            plan.Slots.Any(slot => !covered.Contains(slot.Index)) || (plan.Unplaced > 0 && covered.Count == 0);
        var isStarting = instances.Any(it =>
            it is { IsReady: false, Report.Started: true } && it.Assignment.Digest == service.Digest
        );
        return new(
            isInterrupted ? InterruptedSince ?? now : null,
            isStarting ? StartingSince ?? now : null,
            instances.Any(it =>
                intent.HasRestarted(service.Name, it.Assignment.Restart)
                && !outcome.OutOfPlace.ContainsKey(it.Assignment.Id)
            )
        );
    }

    private static bool IsOffered(PlacedInstance instance) =>
        instance is { IsReady: true, Stage: TrafficStage.Active or TrafficStage.Trial };

    private static bool HasFailed(PlacedInstance instance) =>
        instance.State is InstanceStates.Backoff or InstanceStates.Failed or InstanceStates.Unhealthy
        || (!instance.IsReady && instance.Report?.Status.Restarts > 0);
}
