using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>Adds up what an instance and the ingress nodes have counted of its calls.</summary>
internal sealed class CallCounts(ServiceFacts facts)
{
    /// <summary>So many calls without an error show that an instance can be reached.</summary>
    private const int ProofCalls = 5;

    private readonly ILookup<ulong, CallReport> _ofIngress = facts
        .Witnesses.SelectMany(node =>
            node.Report.Views.Where(view => view.Service == facts.Service.Name).SelectMany(view => view.Calls)
        )
        .ToLookup(it => it.Key, it => it.Value);

    /// <summary>The calls that have ended after an earlier count. A count falls when a node that has counted is away.</summary>
    public static CallReport Since(CallReport earlier, CallReport calls) =>
        new()
        {
            Finished = calls.Finished - Math.Min(calls.Finished, earlier.Finished),
            Failed = calls.Failed - Math.Min(calls.Failed, earlier.Failed),
            Open = calls.Open,
        };

    /// <summary>Null if nobody counts. Once the ingress has sent the service any request, each instance has a count.</summary>
    public CallReport? Of(PlacedInstance instance)
    {
        var own = instance.Report?.Calls;
        if (_ofIngress.Count == 0)
            return own;
        // A service with the library counts the same requests, so the larger count holds.
        var seen = _ofIngress[Assignments.HashOf(instance.Assignment.Id)].ToList();
        // An ingress node that fails every call to an instance which answers another one has a fault of its own.
        if (seen.Exists(it => it is { Failed: 0, Finished: >= ProofCalls }))
            seen.RemoveAll(it => it.Failed > 0 && it.Failed == it.Finished);
        return new()
        {
            Finished = Math.Max(own?.Finished ?? 0, seen.Sum(it => it.Finished)),
            Failed = Math.Max(own?.Failed ?? 0, seen.Sum(it => it.Failed)),
            Open = Math.Max(own?.Open ?? 0, seen.Sum(it => it.Open)),
        };
    }
}
