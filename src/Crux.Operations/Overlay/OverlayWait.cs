using System.Diagnostics;
using Crux.Overlay;
using Grpc.Core;

namespace Crux.Operations.Overlay;

/// <summary>Follows an update of fulcrum to its end, also through the restart of the node that is asked.</summary>
internal static class OverlayWait
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromMilliseconds(300);

    /// <summary><paramref name="known"/> is what a program gets if the wait ends without a status.</summary>
    public static async Task<Outcome<OverlayStatus>> RunAsync(
        Session session,
        OverlayOrder order,
        TimeSpan limit,
        FulcrumUpdateJson? known,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var (status, problem) = await FollowAsync(session, order, limit, cancellationToken);
            return status is null
                ? throw new Failure(ExitCode.No, problem!) { Details = known }
                : new Outcome<OverlayStatus>(status, problem is null ? ExitCode.Ok : ExitCode.No, problem);
        }
        catch (Exception) when (cancellationToken.IsCancellationRequested)
        {
            throw new Failure(
                ExitCode.Interrupted,
                "Only the waiting was interrupted; the update goes on. See 'crux update status fulcrum'."
            )
            {
                Details = known,
            };
        }
    }

    /// <summary>Null while the node or group info does not answer.</summary>
    public static async Task<OverlayStatus?> TryLookAsync(NodeConnection node, CancellationToken cancellationToken)
    {
        try
        {
            return await FulcrumUpdate.GetStatusAsync(node, cancellationToken);
        }
        catch (RpcException lost)
            when (lost.StatusCode != StatusCode.PermissionDenied && !cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    private static async Task<(OverlayStatus?, string?)> FollowAsync(
        Session session,
        OverlayOrder order,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        using var progress = session.StartProgress();
        var (sinceProgress, seen) = (Stopwatch.StartNew(), new HashSet<(string, int)>());
        for (; ; await Task.Delay(LookPeriod, cancellationToken))
        {
            var status = await TryLookAsync(session.Node, cancellationToken);
            if (status is not null)
            {
                if (
                    OverlayRules.Read(status.Rollout.Order) is var present
                    && OverlayRules.BuildOf(present) != OverlayRules.BuildOf(order)
                )
                    return (
                        status,
                        $"An update to {OverlayRules.NameOf(present)} superseded this one. See 'crux update status fulcrum'."
                    );
                if (OverlayText.PhaseOf(status) != OverlayPhase.Running)
                    return (status, OverlayText.ProblemOf(status));
                if (seen.Add((status.Rollout.Turn, status.Nodes.Count(it => it.Stage == NodeStage.Done))))
                    sinceProgress.Restart();
            }
            var text = status is null
                ? "Waiting for the node that was asked, or for the store."
                : OverlayText.ProgressOf(status);
            if (sinceProgress.Elapsed > limit)
                return (status, $"No progress for {SpanText.Brief(limit)}. {text} The update goes on when it can.");
            progress.Show(status is null ? text : $"{OverlayText.BarOf(status)} {text}");
        }
    }
}
