using Crux.Client.Attempts;
using Crux.Client.Connect;

namespace Crux.Client.Selection;

/// <summary>Sends the instances that an update has on trial their share of the calls. One thread arranges it, and any may pick.</summary>
internal sealed class TrialSplit
{
    private volatile Split _split = new([], 0);
    private List<string> _chosen = [];
    private double _shareOfEach;

    /// <summary>The keys of the offers to connect to. If more than <paramref name="max"/> are on trial, the chosen ones get the share of all.</summary>
    public List<string> Choose(IEnumerable<Candidate> candidates, Dictionary<string, Offering> offered, int max)
    {
        var trials = candidates
            .Where(candidate => offered[candidate.Key].Share > 0)
            .OrderByDescending(candidate => candidate.Score)
            .Select(candidate => candidate.Key)
            .ToList();
        _chosen = [.. trials.Take(max)];
        _shareOfEach = trials.Sum(key => offered[key].Share) / Math.Max(1, _chosen.Count);
        return _chosen;
    }

    /// <param name="findReady">The connection to a chosen offer; null if it can't be called.</param>
    public void Use(Func<string, Endpoint?> findReady)
    {
        Endpoint[] ready = [.. _chosen.Select(findReady).OfType<Endpoint>()];
        _split = new Split(ready, ready.Length * _shareOfEach);
    }

    /// <summary>An instance on trial, with a place taken; null if the call is not for one. A retry never is.</summary>
    public Endpoint? TryPick(CallNote note) =>
        _split is { Share: > 0 } split && note.Failed.Count == 0 && Random.Shared.NextDouble() < split.Share
            ? Pick.Of(split.Ready, note)
            : null;

    private sealed record Split(Endpoint[] Ready, double Share);
}
