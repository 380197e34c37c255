using Crux.Scheduling;

namespace Crux.Monitoring;

/// <summary>Reduces proctor's state to what one page shows.</summary>
public static class Overviews
{
    /// <summary>Further instances are only counted.</summary>
    public const int MaxInstances = 200;

    /// <summary>The overview takes <paramref name="state"/> over, and removes most of its instances.</summary>
    public static Overview Of(PlacementState state, StateRequest request)
    {
        var serving = state.Instances.Where(it => it.State == InstanceStates.Serving).CountBy(it => it.Name).ToDictionary();
        var overview = new Overview { State = state, Instances = state.Instances.Count, Serving = serving.Values.Sum(), ServingByService = { serving } };
        if (request.Service.Length == 0)
            overview.Nodes.AddRange(state.Instances.GroupBy(it => it.Node).Select(node => new NodeTally { Name = node.Key, Instances = node.Count(), Troubled = node.Count(IsTroubled) }));
        var shown = state.Instances.OrderByDescending(IsTroubled).ThenBy(it => it.Name, StringComparer.Ordinal).ThenBy(it => it.Status.Index).Take(MaxInstances).ToList();
        state.Instances.Clear();
        state.Instances.AddRange(shown);
        return overview;
    }

    private static bool IsTroubled(InstanceState instance) => instance.State is InstanceStates.Backoff or InstanceStates.Failed or InstanceStates.Unknown or "unhealthy" or "no-lease";
}
