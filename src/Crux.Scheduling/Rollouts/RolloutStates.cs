using Crux.Intent;
using Crux.Intent.Snapshots;

namespace Crux.Scheduling.Rollouts;

/// <summary>The words in <see cref="RolloutState.State"/>: the name of a <see cref="RolloutPhase"/>, or one of these.</summary>
public static class RolloutStates
{
    /// <summary>An operator paused it.</summary>
    public const string Paused = "paused";

    /// <summary>It has failed after the new image had written to its storage, so only an operator goes on or back.</summary>
    public const string Halted = "halted";

    /// <summary>Its deadline has passed, and a revert is impossible or would not help. It goes on if it can.</summary>
    public const string Stalled = "stalled";

    /// <summary>It is complete on all reachable nodes, but an unreachable one may still run the old version.</summary>
    public const string Unconfirmed = "unconfirmed";

    /// <summary>The <see cref="RolloutState.WaitsFor"/> of a service without instances.</summary>
    public const string WaitsForCount = "its count is 0, and the update goes on when it has instances again";

    /// <summary>The names of <see cref="RolloutState.Rungs"/>.</summary>
    public static IReadOnlyList<string> Rungs { get; } = ["held", "started", "serving", "preferred", "drained", "gone"];

    /// <summary>What has happened to a rollout with <see cref="RolloutState.KeepsImage"/>, as a sentence.</summary>
    public static string DescribeHalt(string service, RolloutState rollout) =>
        rollout.State == Halted
            ? $"The update of {service} is halted: {rollout.Summary.Reason.TrimEnd('.')}; {rollout.WaitsFor}."
            : $"The update of {service} is stalled: {rollout.WaitsFor}.";

    /// <summary>What an operator can do about it, in sentences.</summary>
    public static string WaysOn(string service, string state) =>
        (
            state == Halted
                ? $"Apply a corrected version, or go on with 'crux update resume {service}'. "
                : "It keeps running, and the update goes on when it serves. "
        )
        + $"To go back, run 'crux update revert {service} {Objection.OlderImage}'; "
        + "if the older image can't read the files, restore a snapshot first.";

    /// <summary>A phase's name.</summary>
    public static string Of(RolloutPhase phase) => phase.ToString().ToLowerInvariant();
}
