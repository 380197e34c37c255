using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Lists the instances that Crux runs.</summary>
public static class InstanceListing
{
    /// <summary>Passes the instances on in order while they arrive, and returns the rest of the answer.</summary>
    public static async Task<PsJson> ReadAllAsync(
        Session session,
        InstanceQuery query,
        Action<IEnumerable<InstanceJson>> take,
        CancellationToken cancellationToken
    )
    {
        var request = await RequestOfAsync(session, query, cancellationToken);
        var warnings = new PsWarnings();
        PlacementState? head = null;

        // Without proctor a node sends its own instances, in no order.
        List<InstanceState> unordered = [];
        await foreach (var part in new PlacementClient(session).ReadStateAsync(request, cancellationToken))
        {
            head ??= part;
            warnings.Add(part);
            if (head.IsOrdered)
                take(part.Instances.Select(InstanceJson.Of));
            else
                unordered.AddRange(part.Instances);
        }

        take(PlacementText.InOrder(unordered).Select(InstanceJson.Of));
        return new(
            [],
            Complete: head is { Unavailable: "", Holding: "", Unplanned: 0 },
            warnings.List(isBounded: false)
        );
    }

    /// <summary>A large flock is summarized, and its warnings are limited, unless the query asks for each instance.</summary>
    public static async Task<PlacementState> ReadForPeopleAsync(
        Session session,
        InstanceQuery query,
        CancellationToken cancellationToken
    )
    {
        var request = await RequestOfAsync(session, query, cancellationToken);
        if (query is { IsOfWholeFlock: true, ShowsEach: false })
            request.SummarizeAbove = SummaryText.MaxInstances;
        var state = await new PlacementClient(session).GetStateAsync(request, cancellationToken);

        var warnings = new PsWarnings();
        warnings.Add(state);
        warnings.List(isBounded: !query.ShowsEach).ForEach(session.Warn);
        if (
            request.Service.Length > 0
            && state is { Services.Count: 0, Instances.Count: 0, Unavailable: "", Unplanned: 0 }
        )
            session.Warn($"No applied list runs '{request.Service}'. 'crux lists' shows what they run.");
        return state;
    }

    private static async Task<StateRequest> RequestOfAsync(
        Session session,
        InstanceQuery query,
        CancellationToken cancellationToken
    )
    {
        await NodeNames.DemandUnambiguousAsync(session.Node, [query.Node], cancellationToken);
        var (service, index) = InstanceChoice.Split(query.Service);
        var request = new StateRequest
        {
            Service = service,
            Node = query.Node,
            IncludeStopped = query.IncludesStopped,
        };
        if (index is not null)
            request.Index = index.Value;
        return request;
    }
}
