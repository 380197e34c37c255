using System.Diagnostics;
using Crux.Ingress;
using Crux.Khan;
using Crux.Khan.Model;
using Crux.Operations.Services;
using Grpc.Core;

namespace Crux.Operations.Ingress;

/// <summary>The part of <c>crux apply --wait</c> that waits for the nodes of an <c>ingress</c> statement.</summary>
internal static class IngressWait
{
    /// <summary>So long a problem may last, because a node may only be catching up.</summary>
    private static readonly TimeSpan Tolerance = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(150);

    /// <param name="verdict">The verdict on the list's services, which are done.</param>
    public static async Task<WaitVerdict> ConfirmAsync(
        PlacementClient client,
        KhanList list,
        WaitVerdict verdict,
        TimeSpan limit,
        CancellationToken cancellationToken
    )
    {
        if (list.Ingress is not { } wanted)
            return verdict;
        var (sinceStart, sinceProblem) = (Stopwatch.StartNew(), new Stopwatch());
        for (; ; await Task.Delay(Period, cancellationToken))
        {
            var overview = await LookAsync(client, cancellationToken);
            var late = overview.Nodes.FirstOrDefault(node => !Serves(node, wanted));
            if (overview is { Unavailable: "", Nodes.Count: > 0 } && late is null)
            {
                var served = $"the ingress serves on {PlacementText.Count(overview.Nodes.Count, "node")}";
                return verdict with { Progress = list.Services.Count > 0 ? $"{verdict.Progress}; {served}" : served };
            }
            var trouble = overview.Troubles.FirstOrDefault(it => it.Code is "ingress-port" or "ingress-nodes");
            if (trouble is null)
                sinceProblem.Reset();
            else
                sinceProblem.Start();
            if (sinceProblem.Elapsed > Tolerance)
                return verdict with { IsDone = false, Problem = $"{trouble!.Text} {trouble.Advice}" };
            if (sinceStart.Elapsed > limit)
            {
                var cause = late is null ? overview.Unavailable : $"The ingress on {late.Name} is {late.State}.";
                return verdict with
                {
                    IsDone = false,
                    Problem = $"No progress for {SpanText.Brief(limit)}. {cause} See 'crux ingress'.",
                };
            }
        }
    }

    private static bool Serves(IngressNode node, IngressSettings wanted) =>
        node.State is "serving" or "draining" && (node.HttpPort, node.HttpsPort) == (wanted.HttpPort, wanted.HttpsPort);

    private static async Task<IngressOverview> LookAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        try
        {
            return await IngressRoutes
                .CallsOf(client)
                .GetStateAsync(new() { OnlyTroubles = true }, client.Options(cancellationToken));
        }
        catch (RpcException lost) when (!cancellationToken.IsCancellationRequested)
        {
            return new() { Unavailable = lost.Status.Detail };
        }
    }
}
