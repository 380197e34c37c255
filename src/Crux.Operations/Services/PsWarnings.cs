using Crux.Intent;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Collects the warnings of <c>crux ps</c> from the parts of an answer, without keeping their instances.</summary>
internal sealed class PsWarnings
{
    /// <summary>Further warnings about services are only counted, unless all are asked for.</summary>
    private const int MaxOfServices = 20;

    private readonly SortedDictionary<string, int> _outOfPlace = new(StringComparer.Ordinal);
    private readonly List<string> _ofServices = [];
    private PlacementState? _head;

    public void Add(PlacementState part)
    {
        _head ??= part;
        // A summary may lack the instances, but its tallies count them.
        var strays = _head.Total is null
            ? part.Instances.Where(it => it.OutOfPlace.Length > 0).CountBy(it => it.Name)
            : part
                .ServiceTallies.Where(it => it.OutOfPlace > 0)
                .Select(it => KeyValuePair.Create(it.Name, it.OutOfPlace));
        foreach (var (name, count) in strays)
            _outOfPlace[name] = _outOfPlace.GetValueOrDefault(name) + count;
        _ofServices.AddRange(part.Services.SelectMany(Of));
    }

    public List<string> List(bool isBounded)
    {
        var head = _head ?? new PlacementState();
        var ofServices = _outOfPlace
            .Select(it =>
                $"{it.Key} has {PlacementText.Count(it.Value, "instance")} out of place. See 'crux why {it.Key}'."
            )
            .Concat(_ofServices)
            .ToList();
        var shown = isBounded ? MaxOfServices : int.MaxValue;
        List<string> warnings =
        [
            head.Unavailable.Length > 0 ? $"Only this node's instances are shown. {head.Unavailable}" : head.Holding,
            .. PlacementText.ProctorWarnings(head),
            head.LostNodes,
            .. ofServices.Take(shown),
        ];
        if (ofServices.Count > shown)
            warnings.Add(
                $"{PlacementText.Count(ofServices.Count - shown, "more warning")} about services. Add --instances to see all."
            );
        var drains = head.Drains.ToLookup(drain => drain is { HasLeft: true, Left: 0 });
        if (drains.Contains(false))
            warnings.Add(
                $"Draining: {Names(drains[false].Select(Describe))}. 'crux whatif drain NODE' says what stays, and 'crux node undrain NODE' ends that."
            );
        if (drains.Contains(true))
            warnings.Add($"Drained: {Names(drains[true].Select(it => it.Node))}. 'crux node undrain NODE' ends that.");
        return warnings.FindAll(warning => warning.Length > 0);

        string Names(IEnumerable<string> all) => isBounded ? PlacementText.Names([.. all]) : string.Join(", ", all);
    }

    private static string Describe(DrainState drain) =>
        drain.HasLeft ? $"{drain.Node} ({PlacementText.Count(drain.Left, "instance")} left)"
        : drain.Connected ? drain.Node
        : $"{drain.Node} (not connected)";

    private static IEnumerable<string> Of(ServiceState service)
    {
        var why = $"See 'crux why {service.Name}'.";
        var wanted = PlacementText.Count(service.Wanted, "instance");
        if (RolloutText.Refusal(service) is { } refusal)
            yield return refusal;
        if (service.Rollout?.Summary.Phase is RolloutPhase.Reverting or RolloutPhase.Reverted)
            yield return $"The last update of {service.Name} was reverted. See 'crux update status {service.Name}'.";
        if (service.Crashing)
            yield return service.Serving >= service.Wanted
                ? $"{service.Name} has served for under a minute since repeated crashes. {why}"
                : $"{service.Name} keeps crashing. {why}";
        if (service is { Unplaced: 1, Wanted: 1 })
            yield return $"No node can take {service.Name}. {why}";
        else if (service.Unplaced > 0)
            yield return $"No node can take {service.Unplaced} of the {wanted} of {service.Name}. {why}";
        else if (service.WaitsFor.Length > 0)
            yield return $"{service.Name} waits for {service.WaitsFor.TrimEnd('.')}. {why}";
    }
}
