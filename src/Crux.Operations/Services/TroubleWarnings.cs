using Crux.Scheduling;
using Grpc.Core;

namespace Crux.Operations.Services;

/// <summary>What <c>crux status</c> says of the flock's services and disks.</summary>
internal static class TroubleWarnings
{
    /// <summary>Further ones are only named, unless the output is JSON.</summary>
    private const int MaxExplained = 20;

    /// <summary>The node's own state is wanted most when the leader is in trouble.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2);

    public static async Task<List<string>> ListAsync(PlacementClient client, CancellationToken cancellationToken)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limit.CancelAfter(Limit);
        try
        {
            var request = new StateRequest
            {
                OnlySummary = true,
                OnlyRefusal = true,
                IncludeTroubles = true,
            };
            return Of(
                await client.GetStateAsync(request, limit.Token),
                client.Session.Caller.IsProgram ? int.MaxValue : MaxExplained
            );
        }
        catch (RpcException problem) when (problem.StatusCode == StatusCode.Unimplemented)
        {
            // The node places no lists.
            return [];
        }
        catch (Exception problem)
            when (problem is RpcException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            var cause =
                problem is RpcException refused && !limit.IsCancellationRequested
                    ? refused.Status.Detail
                    : "The scheduler did not answer.";
            return Of(new PlacementState { Unavailable = cause }, MaxExplained);
        }
    }

    public static List<string> Of(PlacementState state, int explained)
    {
        if (state.Unavailable + state.Holding is { Length: > 0 } obstacle)
            return [$"The flock's services are not checked. {obstacle}"];
        var warnings = state.Troubles.Take(explained).Select(trouble => $"{trouble.Text} {trouble.Advice}").ToList();
        var others = state.Troubles.Skip(explained).Select(trouble => trouble.Subject).ToList();
        if (state.FurtherTroubles > 0)
            others.Add($"{state.FurtherTroubles} more");
        if (others.Count > 0)
            warnings.Add($"Also in trouble: {string.Join(", ", others)}. See 'crux ps'.");
        return warnings;
    }
}
