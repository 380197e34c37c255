using Crux.Scheduling.Nodes;
using Crux.Scheduling.Services;

namespace Crux.Scheduling.Rollouts;

/// <summary>The error rates of the old version, with which the new one is compared.</summary>
internal sealed class OldErrors
{
    /// <summary>One error says nothing of a rate.</summary>
    private const int MinErrors = 2;

    private readonly Dictionary<string, CallReport> _beforeTrial = [];
    private ILookup<NodeId, CallReport> _recent = Array.Empty<CallReport>().ToLookup(_ => default(NodeId));
    private double _recentRate;

    /// <summary>The highest rate that has been seen over the whole life of its instances.</summary>
    public double Usual { get; private set; }

    public void Observe(ServiceFacts facts, Func<PlacedInstance, CallReport?> callsOf)
    {
        var old = facts
            .Instances.Where(it => it.Assignment.Digest == facts.Versions.Previous?.Digest)
            .Select(it => (it.Assignment.Id, it.Node, Calls: callsOf(it)!))
            .Where(it => it.Calls is not null)
            .ToList();
        Usual = Math.Max(Usual, RateOf(old.Select(it => it.Calls), least: 0));
        if (!facts.Instances.Any(it => facts.IsNew(it) && it.IsReady))
            _beforeTrial.Clear();
        old.ForEach(it => _beforeTrial.TryAdd(it.Id, it.Calls));
        _recent = old.ToLookup(it => it.Node, it => CallCounts.Since(_beforeTrial[it.Id], it.Calls));
        _recentRate = RateOf(_recent.SelectMany(calls => calls), MinErrors);
    }

    /// <summary>Its rate since the trial began, in the whole flock or on one node. A fault of that node shows in both versions.</summary>
    public double RecentOn(NodeId node) => Math.Max(_recentRate, RateOf(_recent[node], MinErrors));

    private static double RateOf(IEnumerable<CallReport> calls, int least)
    {
        var failed = calls.Sum(it => (double)it.Failed);
        return failed < least ? 0 : failed / Math.Max(1, calls.Sum(it => (double)it.Finished));
    }
}
