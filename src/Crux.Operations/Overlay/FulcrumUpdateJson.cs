using Crux.Overlay;

namespace Crux.Operations.Overlay;

/// <summary><c>crux update fulcrum --json</c>, and its status.</summary>
[AnswerOf("update", "update status", "update pause", "update resume", "update revert", When = "for fulcrum")]
public sealed record FulcrumUpdateJson(
    string Name,
    string To,
    string Previous,
    string State,
    bool Done,
    string? Restarting,
    string Reason,
    string LastOutput,
    IReadOnlyList<FulcrumNodeJson> Nodes
)
{
    public static FulcrumUpdateJson Of(OverlayStatus status) =>
        new(
            FulcrumUpdate.Name,
            OverlayText.InstanceOf(OverlayRules.Read(status.Rollout.Order)),
            OverlayText.InstanceOf(OverlayRules.Read(status.Rollout.Previous)),
            OverlayText.WordFor(OverlayText.PhaseOf(status)),
            OverlayText.PhaseOf(status) == OverlayPhase.Done,
            OverlayText.RestartingOf(status),
            OverlayText.ProblemOf(status) ?? status.Obstacle,
            OverlayText.FailedOf(status)?.LastOutput ?? "",
            [
                .. status
                    .Nodes.OrderBy(it => it.Name, NaturalOrder.Instance)
                    .Select(it => new FulcrumNodeJson(
                        it.Id,
                        it.Name,
                        it.Version,
                        OverlayText.WordFor(it.Stage),
                        it.Reason
                    )),
            ]
        );
}
