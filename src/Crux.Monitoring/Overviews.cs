using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Monitoring;

/// <summary>Reduces proctor's state to what one page shows.</summary>
public static class Overviews
{
    /// <summary>Further instances are only counted.</summary>
    public const int MaxInstances = 200;

    /// <summary>What to ask proctor for the overview that <paramref name="request"/> describes.</summary>
    public static StateRequest RequestFor(StateRequest request) =>
        new(request)
        {
            SummarizeAbove = MaxInstances,
            KeepUnsettled = false,
            IncludeAbsent = request.Service.Length == 0,
            TallyNodes = request.Service.Length == 0,
            IncludeTroubles = request.Service.Length + request.Node.Length == 0,
        };

    /// <summary>The overview takes <paramref name="state"/> over, which is a summary or has all instances.</summary>
    public static Overview Of(PlacementState state, StateRequest request)
    {
        InstanceSummary.Ensure(state, RequestFor(request));
        var overview = new Overview
        {
            State = state,
            Instances = state.Total.Instances,
            Serving = state.Total.Serving,
            ServingByService =
            {
                state.ServiceTallies.Where(it => it.Serving > 0).ToDictionary(it => it.Name, it => it.Serving),
            },
            Nodes =
            {
                state.NodeTallies.Select(it => new NodeTally
                {
                    Name = it.Name,
                    Instances = it.Instances,
                    Troubled = it.Troubled,
                }),
            },
        };
        state.ServiceTallies.Clear();
        state.NodeTallies.Clear();
        if (request.Service.Length > 0)
            return overview;
        var services = state.Services.Select(ServiceBrief.Of).ToList();
        state.Services.Clear();
        state.Services.AddRange(services);
        return overview;
    }
}
