using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Services;
using Crux.Store;

namespace Crux.Scheduling.Rollouts;

/// <summary>The rollouts of all services under one proctor.</summary>
/// <param name="unixMsOf">The wall clock at an instant, for the history.</param>
internal sealed class RolloutBoard(Func<Instant, long> unixMsOf)
{
    private Dictionary<string, (long Started, long Number, RolloutTracker Tracker)> _trackers = [];

    /// <summary>What the last step wants stored; null if nothing.</summary>
    public InfoTransaction? Transaction { get; private set; }

    public Instant Due => _trackers.Values.Select(it => it.Tracker.Due).DefaultIfEmpty(Instant.Never).Min();

    public RolloutState? StateOf(string service) => _trackers.TryGetValue(service, out var found) ? found.Tracker.State : null;

    /// <summary>Reconciles each service within the limits of its rollout.</summary>
    public List<Reconciler> Step(Catalog catalog, IEnumerable<ServiceFacts> services, Func<ListedService, string?> findMisfit, bool isHolding, Instant now)
    {
        var (earlier, steps, changes) = (_trackers, new List<Reconciler>(), new List<(string, RolloutRecord)>());
        var intake = new RequestIntake(catalog, findMisfit, unixMsOf(now));
        _trackers = [];
        foreach (var facts in services)
        {
            var (name, record) = (facts.Service.Name, facts.Versions.Record);
            var tracker = record is null ? null : Track(name, record.Current);
            var wave = tracker?.Prepare(facts, record!, now);
            steps.Add(new Reconciler(facts, wave));
            steps[^1].Run();
            var next = tracker?.Conclude(facts, record!, wave, steps[^1], isHolding, now, unixMsOf(now));
            if (isHolding)
                continue;
            if (next is null || facts.Versions.HasRequest)
                next = intake.Take(facts.Versions, facts.Instances);
            RolloutHosts.Update(next, facts);
            if (!next.Equals(record))
                changes.Add((name, next));
        }
        changes.AddRange(catalog.Services.Values.Where(it => it is { Effective: null, HasRequest: true } && catalog.Signatures.Hordes.FindProblem(it.Requested.Horde) is null).Select(it => (it.Name, intake.Take(it, []))));
        Transaction = isHolding ? null : RolloutWrites.Of(catalog, changes, unixMsOf(now));
        return steps;

        RolloutTracker Track(string name, RolloutSummary rollout)
        {
            var isKnown = earlier.TryGetValue(name, out var known) && (known.Started, known.Number) == (rollout.StartedUnixMs, rollout.Number);
            return (_trackers[name] = isKnown ? known : (rollout.StartedUnixMs, rollout.Number, new RolloutTracker(now))).Tracker;
        }
    }
}
