using Crux.Node.Systems;
using Crux.Placement.Dean;
using Crux.Scheduling;
using Crux.Services.Operator;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>What <c>crux doctor</c> says about proctor.</summary>
public static class ProctorFindings
{
    /// <summary>Further troubles of services and disks are only counted.</summary>
    private const int MaxTroubles = 20;

    /// <summary>The doctor gives each system three seconds.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(2.5);

    /// <summary>Proctor looks for work twice a second, and a step takes a fraction of that.</summary>
    private static readonly TimeSpan MaxSnapshotAge = TimeSpan.FromSeconds(10);

    internal static async Task<IReadOnlyList<Finding>> ListAsync(
        NodeContext node,
        IGroupInfo info,
        ProctorQueries queries,
        CancellationToken cancellationToken
    )
    {
        // Without a store or a leader there is no proctor, and other findings say why.
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var isCreated = info.WhenCreatedAsync(limit.Token).IsCompletedSuccessfully;
        await limit.CancelAsync();
        if (!isCreated || ProctorLink.LeaderOf(node.View.Current) is not { } leader)
            return [];
        var request = new StateRequest
        {
            OnlySummary = true,
            IncludeTroubles = true,
            CheckHordes = true,
        };
        return [.. Of(await queries.GetStateAsync(request, cancellationToken, Limit), leader.Name)];
    }

    /// <summary>The findings about proctor itself, and then those about services and disks.</summary>
    public static IEnumerable<Finding> Of(PlacementState state, string leader)
    {
        var troubles = OfProctor(state, leader);
        troubles.AddRange(
            state.Troubles.Take(MaxTroubles).Select(it => new Finding(it.Kind, true, it.Text, it.Advice))
        );
        if (state.Troubles.Count + state.FurtherTroubles - MaxTroubles is > 0 and var more)
            troubles.Add(
                new("service-short", true, $"{more} more services or nodes are in trouble.", "See 'crux ps'.")
            );
        return troubles;
    }

    /// <summary>Only the findings about proctor itself.</summary>
    public static List<Finding> OfProctor(PlacementState state, string leader)
    {
        var restart = $"See 'journalctl -u fulcrum' on {leader}. Restarting fulcrum there stops no instance.";
        List<Finding> troubles = [];
        if (state.Unavailable.Length > 0)
            troubles.Add(
                new(
                    "proctor-unavailable",
                    true,
                    "The scheduler does not answer, so nothing is placed or replaced.",
                    state.Unavailable
                )
            );
        if (state.SnapshotAgeMs > MaxSnapshotAge.TotalMilliseconds)
            troubles.Add(
                new(
                    "proctor-stalled",
                    true,
                    $"The scheduler on {leader} has not finished a step for {state.SnapshotAgeMs / 1_000} s.",
                    restart
                )
            );
        if (state.Hold is { } hold)
            troubles.Add(new("proctor-hold", true, $"The scheduler is on hold. {hold.Reason}", "See 'crux hold'."));
        if (state.StoreProblem.Length > 0)
            troubles.Add(
                new(
                    "proctor-store",
                    true,
                    "The scheduler can't store its decisions, so changes wait.",
                    state.StoreProblem
                )
            );
        var nodes = state.Nodes == 1 ? "1 node" : $"{state.Nodes} nodes";
        if (troubles.Count == 0)
            troubles.Add(
                state.Holding.Length > 0
                    ? new("proctor-starting", true, state.Holding, "Services and disks are not checked until then.")
                    : new("proctor", false, $"The scheduler runs on {leader}, and knows {nodes}.", "")
            );
        return troubles;
    }
}
