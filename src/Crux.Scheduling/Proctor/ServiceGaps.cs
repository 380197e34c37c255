using Crux.Machines.Health;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Scheduling.Proctor;

/// <summary>Tells the availability history which instances are missing, with the counts of <c>crux status</c>.</summary>
/// <remarks>Not thread-safe. It looks only at the services that proctor has stepped since the last call.</remarks>
public sealed class ServiceGaps
{
    private readonly Dictionary<string, ServiceOutcome> _seen = [];
    private readonly Dictionary<string, PlacedService> _services = [];
    private object? _outcomes;

    /// <summary>By api, and valid until the next call. Null without a proctor, and until the nodes have reported to it.</summary>
    public IReadOnlyDictionary<string, PlacedService>? Read(ProctorSnapshot? snapshot)
    {
        if (snapshot is null or { Situation.Restraint: Restraint.Starting })
        {
            _seen.Clear();
            _services.Clear();
            _outcomes = null;
            return null;
        }
        if (ReferenceEquals(_outcomes, snapshot.Outcomes))
            return _services;
        _outcomes = snapshot.Outcomes;
        var planned = 0;
        foreach (var outcome in snapshot.Outcomes.Values.Where(it => it.Plan is not null))
        {
            planned++;
            if (ReferenceEquals(_seen.GetValueOrDefault(outcome.Name), outcome))
                continue;
            _seen[outcome.Name] = outcome;
            _services[outcome.Name] = Describe(outcome, snapshot.Situation);
        }
        if (planned < _seen.Count)
            ForgetDeleted(snapshot);
        return _services;
    }

    private void ForgetDeleted(ProctorSnapshot snapshot)
    {
        foreach (var name in _seen.Keys.Where(name => snapshot.Outcomes.GetValueOrDefault(name)?.Plan is null).ToList())
        {
            _seen.Remove(name);
            _services.Remove(name);
        }
    }

    private static PlacedService Describe(ServiceOutcome outcome, Situation situation)
    {
        var wanted = outcome.Job is null ? outcome.Plan!.Wanted : 0;
        var serving = Math.Min(outcome.ServingIndexes, wanted);
        var service = new PlacedService(serving, wanted, situation.Health[outcome.Name].Crashing.Count > 0);
        if (serving == wanted || !InstanceName.TryParse(outcome.Versions!.Effective!.Instance, out var planned, out _))
            return service;
        var failed = situation
            .Book.InstancesOf(outcome.Name)
            .GroupBy(it => it.Assignment.Index)
            .Where(index => !index.Any(outcome.Serves))
            .SelectMany(index => index.Where(it => Troubles.HasFailed(it, outcome)).Take(1))
            .Take(wanted - serving)
            .ToList();
        var awaited = wanted - serving - failed.Count;
        var lacksNodes = outcome.Plan!.Unplaced > 0;
        var reason = lacksNodes ? "no node can take it" : "its replacement is starting";
        return service with
        {
            Failed = [.. failed.GroupBy(PlaceOf).Select(place => GapOf(place.Key, [.. place], situation))],
            Awaited = awaited > 0 ? PlaceGap.Nowhere(planned, awaited, reason) : null,
            LacksNodes = lacksNodes,
        };

        HealthSubject PlaceOf(PlacedInstance it) =>
            new(InstanceName.TryParse(it.Report?.Status.Instance ?? "", out var own, out _) ? own : planned, it.Node);
    }

    private static PlaceGap GapOf(HealthSubject place, List<PlacedInstance> failed, Situation situation) =>
        new(
            place,
            situation.Book.Nodes.GetValueOrDefault(place.Node)?.Inventory.Name ?? place.Node.Brief,
            failed.Count,
            Troubles.Describe(failed[0], situation)
        );
}
