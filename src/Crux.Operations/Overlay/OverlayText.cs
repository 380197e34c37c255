using Crux.Overlay;

namespace Crux.Operations.Overlay;

/// <summary>Puts the state of an update of fulcrum into words.</summary>
public static class OverlayText
{
    public const string NeverUpdated =
        "This flock has never updated fulcrum: each node runs the installed one. See 'crux members'.";

    private const int BarWidth = 20,
        MaxNames = 5;

    public static string WordFor(Enum value) => value.ToString().ToLowerInvariant();

    public static string InstanceOf(OverlayOrder? order) =>
        order is { Instance.Length: > 0 } ? order.Instance : OverlayRules.Image;

    /// <summary>The stored phase, unless nodes have come, gone or failed since the update finished.</summary>
    public static OverlayPhase PhaseOf(OverlayStatus status) =>
        status.Rollout.Phase is not (OverlayPhase.Done or OverlayPhase.Incomplete) ? status.Rollout.Phase
        : status.Rollout.Turn.Length > 0
        || status.Obstacle.Length > 0
        || status.Nodes.Any(it => it.Stage is NodeStage.Checking or NodeStage.Ready or NodeStage.Restarting)
            ? OverlayPhase.Running
        : status.Nodes.All(it => it.Stage == NodeStage.Done) ? OverlayPhase.Done
        : OverlayPhase.Incomplete;

    /// <summary>Why the update has stopped short, and what to do; null if it runs or is done.</summary>
    public static string? ProblemOf(OverlayStatus status) =>
        PhaseOf(status) switch
        {
            OverlayPhase.Paused => "The update is paused. Continue with 'crux update resume fulcrum'.",
            OverlayPhase.Halted =>
                $"The update halted at {status.Rollout.HaltedBy?.Name}. {status.Rollout.HaltedBy?.Reason} "
                    + "Update to a corrected build, undo this one with 'crux update revert fulcrum', or try again with 'crux update resume fulcrum'.",
            OverlayPhase.Incomplete when status.Nodes.Where(it => it.Stage != NodeStage.Done).ToList() is var rest =>
                $"Not updated: {string.Join(", ", rest.Take(MaxNames).Select(it => $"{it.Name} ({WordFor(it.Stage)})"))}{(rest.Count > MaxNames ? $" and {rest.Count - MaxNames} more" : "")}."
                    + (
                        rest.Exists(it => it.Stage == NodeStage.Unknown)
                            ? " An unknown node is updated when it returns."
                            : ""
                    )
                    + (
                        rest.Exists(it => it.Stage == NodeStage.Failed)
                            ? " Try a failed node again with 'crux update resume fulcrum'."
                            : ""
                    ),
            _ => null,
        };

    /// <summary>The node whose output explains a failure.</summary>
    public static NodeProgress? FailedOf(OverlayStatus status) =>
        status.Rollout.HaltedBy ?? status.Nodes.FirstOrDefault(it => it.Stage == NodeStage.Failed);

    public static string BarOf(OverlayStatus status) =>
        $"[{new string('#', BarWidth * DoneIn(status) / Math.Max(1, status.Nodes.Count)).PadRight(BarWidth, '.')}]";

    public static string ProgressOf(OverlayStatus status) =>
        $"{DoneIn(status)} of {status.Nodes.Count} nodes done{(RestartingOf(status) is { } name ? $", restarting {name}" : "")}. {status.Obstacle}".TrimEnd();

    public static string? RestartingOf(OverlayStatus status) =>
        status.Nodes.FirstOrDefault(it => it.Id.Length > 0 && it.Id == status.Rollout.Turn)?.Name;

    public static int DoneIn(OverlayStatus status) => status.Nodes.Count(it => it.Stage == NodeStage.Done);
}
