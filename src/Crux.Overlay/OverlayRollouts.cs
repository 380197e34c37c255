using Google.Protobuf;

namespace Crux.Overlay;

/// <summary>What operators' commands do to an <see cref="OverlayRollout"/>.</summary>
public static class OverlayRollouts
{
    /// <summary>Older updates are forgotten.</summary>
    private const int MaxHistory = 20;

    /// <summary>Keeps the record within one value of group info. Further members are updated too, but not missed when they leave the view.</summary>
    private const int MaxExpected = 4096;

    /// <summary>This update and the earlier ones, the newest first.</summary>
    public static IEnumerable<PastOverlay> Updates(this OverlayRollout rollout) =>
        OverlayRules.Read(rollout.Order) is { } order
            ? rollout.History.Prepend(
                new PastOverlay
                {
                    Order = order,
                    Phase = rollout.Phase,
                    Reason = rollout.HaltedBy is { } node ? $"{node.Name}: {node.Reason}" : "",
                }
            )
            : rollout.History;

    /// <summary>Whether nodes are restarted. A finished update still applies to nodes that come later.</summary>
    internal static bool IsActive(this OverlayRollout rollout) =>
        rollout.Phase is OverlayPhase.Running or OverlayPhase.Incomplete or OverlayPhase.Done;

    internal static OverlayRollout Supersede(
        this OverlayRollout rollout,
        ByteString signed,
        IEnumerable<Member> members
    )
    {
        var (before, order) = (OverlayRules.Read(rollout.Order), OverlayRules.Read(signed)!);
        var history = rollout.Updates().Take(MaxHistory).ToList();
        // An update that was repeated after it had finished is still a build to return to.
        var hasFinished = history
            .TakeWhile(it => OverlayRules.BuildOf(it.Order) == OverlayRules.BuildOf(before))
            .Any(it => it.Phase is OverlayPhase.Done or OverlayPhase.Incomplete);
        if (history is [{ Phase: OverlayPhase.Running } running, ..])
            running.Phase = OverlayPhase.Superseded;
        return new OverlayRollout
        {
            Order = signed,
            Previous =
                hasFinished && OverlayRules.BuildOf(before) != OverlayRules.BuildOf(order)
                    ? rollout.Order
                    : rollout.Previous,
            Phase = OverlayPhase.Running,
            // That node may still be restarting.
            Turn = rollout.Turn,
            Expected =
            {
                members.Take(MaxExpected).ToDictionary(member => member.Id.ToString(), member => member.Name),
            },
            History = { history },
        };
    }
}
