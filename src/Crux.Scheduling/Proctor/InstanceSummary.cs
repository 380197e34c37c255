namespace Crux.Scheduling.Proctor;

/// <summary>Counts instances, and chooses those that an answer to <see cref="StateRequest.SummarizeAbove"/> has.</summary>
public static class InstanceSummary
{
    /// <summary>Summarizes a state that has all its instances. A summary stays as it is.</summary>
    public static void Ensure(PlacementState state, StateRequest request)
    {
        if (state.Total is not null)
            return;
        var jobs = state.Services.Where(service => service.Job is not null).Select(service => service.Name).ToHashSet();
        var ordered = state.Instances.OrderBy(it => it.Name, StringComparer.Ordinal).ThenBy(it => it.Status.Index);
        var chosen = Summarize(ordered, FactsOf, request, state);
        state.Instances.Clear();
        state.Instances.AddRange(chosen);

        InstanceFacts FactsOf(InstanceState it) =>
            new(it.Name, it.Node, it.State, it.Outdated, it.OutOfPlace.Length > 0, jobs.Contains(it.Name))
            {
                IsLimited = it.Status.KernelActions.Any(action => action.Recent),
            };
    }

    /// <summary>Adds the tallies to <paramref name="state"/>, and returns the instances to send.</summary>
    /// <param name="instances">Those of one service are next to each other.</param>
    internal static List<T> Summarize<T>(
        IEnumerable<T> instances,
        Func<T, InstanceFacts> factsOf,
        StateRequest request,
        PlacementState state
    )
    {
        var limit = request.SummarizeAbove;
        var total = state.Total = new InstanceTally();
        var nodes = new Dictionary<string, InstanceTally>();
        List<T> troubled = [],
            others = [],
            unsettled = [];
        foreach (var instance in instances)
        {
            var facts = factsOf(instance);
            if (state.ServiceTallies.Count == 0 || state.ServiceTallies[^1].Name != facts.Name)
                state.ServiceTallies.Add(new InstanceTally { Name = facts.Name });
            facts.AddTo(state.ServiceTallies[^1]);
            facts.AddTo(total);
            if (request.TallyNodes)
                facts.AddTo(
                    nodes.GetValueOrDefault(facts.Node) ?? (nodes[facts.Node] = new InstanceTally { Name = facts.Node })
                );

            var sample = InstanceStates.IsTroubled(facts.State) ? troubled : others;
            if (sample.Count < limit)
                sample.Add(instance);
            if (request.KeepUnsettled && !facts.IsSettled)
                unsettled.Add(instance);
        }
        state.NodeTallies.AddRange(nodes.Values.OrderBy(node => node.Name, StringComparer.Ordinal));
        return request.KeepUnsettled && total.Instances > limit ? unsettled : [.. troubled.Concat(others).Take(limit)];
    }
}
