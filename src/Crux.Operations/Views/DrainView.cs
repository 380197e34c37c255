using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Operations.Views;

/// <summary>How far the drain of one node is, as <c>crux node drain --wait</c> judges it.</summary>
/// <param name="State">"none", "draining", "drained", or "unknown" while the node is not connected.</param>
/// <param name="Problem">Why it will not finish without the operator; empty while it may.</param>
public sealed record DrainView(string State, string Progress, string Problem)
{
    public static async Task<DrainView> ReadAsync(
        Session session,
        ViewFilter filter,
        CancellationToken cancellationToken
    )
    {
        var name = filter.Node;
        var request = new StateRequest { Node = name, IncludeVolumes = true };
        var state = await new PlacementClient(session).GetStateAsync(request, cancellationToken);
        if (state.Unavailable + state.Holding is { Length: > 0 } obstacle)
            throw new Failure(ExitCode.Refused, obstacle);
        if (state.Drains.Where(it => it.Node == name).MaxBy(it => it.Connected) is not { } drain)
            return new("none", "", "");
        var verdict = VolumeMoves.JudgeDrain(state, NodeId.Read(drain.NodeId.Span), new HashSet<string>());
        // A horde's answer lacks the instances of others.
        if (verdict.IsDone && drain.Left > 0)
            return new("draining", $"{PlacementText.Count(drain.Left, "instance")} left on the node", "");
        var word =
            !drain.Connected ? "unknown"
            : verdict.IsDone ? "drained"
            : "draining";
        return new(word, verdict.Progress, verdict.Problem ?? "");
    }
}
