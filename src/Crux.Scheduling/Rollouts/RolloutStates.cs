using Crux.Intent;

namespace Crux.Scheduling.Rollouts;

/// <summary>The words in <see cref="RolloutState.State"/>: the name of a <see cref="RolloutPhase"/>, or one of these.</summary>
public static class RolloutStates
{
    /// <summary>An operator paused it.</summary>
    public const string Paused = "paused";

    /// <summary>Its deadline has passed, and a revert is impossible or would not help. It goes on if it can.</summary>
    public const string Stalled = "stalled";

    /// <summary>It is complete on all reachable nodes, but an unreachable one may still run the old version.</summary>
    public const string Unconfirmed = "unconfirmed";

    /// <summary>The <see cref="RolloutState.WaitsFor"/> of a service without instances.</summary>
    public const string WaitsForCount = "its count is 0, and the update goes on when it has instances again";

    /// <summary>The names of <see cref="RolloutState.Rungs"/>.</summary>
    public static IReadOnlyList<string> Rungs { get; } = ["held", "started", "serving", "preferred", "drained", "gone"];

    /// <summary>A phase's name.</summary>
    public static string Of(RolloutPhase phase) => phase.ToString().ToLowerInvariant();
}
