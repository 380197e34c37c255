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
        var isKnown = false;

        // Without proctor a node sends its own instances, in no order.
        List<InstanceState> unordered = [];
        List<string> asleep = [];
        await foreach (var part in new PlacementClient(session).ReadStateAsync(request, cancellationToken))
        {
            head ??= part;
            isKnown |= IsKnown(part);
            warnings.Add(part);
            asleep.AddRange(part.Services.Where(it => it.Load?.Asleep == true).Select(it => it.Name));
            if (head.IsOrdered)
                take(part.Instances.Select(InstanceJson.Of));
            else
                unordered.AddRange(part.Instances);
        }

        if (!isKnown && MayMeanList(request))
            return await ReadAllAsync(session, query with { IsList = true }, take, cancellationToken);
        take(PlacementText.InOrder(unordered).Select(InstanceJson.Of));
        return new(
            [],
            Complete: head is { Unavailable: "", Holding: "", Unplanned: 0 },
            warnings.List(isBounded: false),
            asleep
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
        if (!IsKnown(state) && MayMeanList(request))
            return await ReadForPeopleAsync(session, query with { IsList = true }, cancellationToken);

        var warnings = new PsWarnings();
        warnings.Add(state);
        warnings.List(isBounded: !query.ShowsEach).ForEach(session.Warn);
        if (request.Service + request.List is { Length: > 0 } name && !IsKnown(state) && state.Unavailable.Length == 0)
            session.Warn($"No applied list runs '{name}', or has that name. 'crux lists' shows what they run.");
        return state;
    }

    private static bool IsKnown(PlacementState state) =>
        state is not { Services.Count: 0, Instances.Count: 0, Unplanned: 0 };

    private static bool MayMeanList(StateRequest request) => request is { Service: not "", HasIndex: false };

    private static async Task<StateRequest> RequestOfAsync(
        Session session,
        InstanceQuery query,
        CancellationToken cancellationToken
    )
    {
        await NodeNames.DemandUnambiguousAsync(session.Node, [query.Node], cancellationToken);
        var (service, index) = InstanceChoice.Split(query.IsList ? "" : query.Service);
        var request = new StateRequest
        {
            Service = service,
            List = query.IsList ? query.Service : "",
            Node = query.Node,
            IncludeStopped = query.IncludesStopped,
        };
        if (index is not null)
            request.Index = index.Value;
        return request;
    }
}
