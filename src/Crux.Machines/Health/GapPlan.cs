namespace Crux.Machines.Health;

/// <summary>Decides where the instances that proctor misses count as down, so that each counts once.</summary>
internal sealed class GapPlan
{
    /// <summary>The registry may see a failure this long before proctor does.</summary>
    private const long LagMs = 3_000;

    /// <summary>The last crash of a deleted service reaches the history within this time.</summary>
    private const long MemoryMs = 60_000;

    private readonly Dictionary<string, long> _lastShort = [];

    /// <summary>The gaps that the history should have now.</summary>
    public List<PlaceGap> ListGaps(
        long atUnixMs,
        IReadOnlyDictionary<string, PlacedService> services,
        MissingPlaces places
    )
    {
        var inOutage = places.WithGap.Concat(places.All).Select(subject => subject.Instance.Api).ToHashSet();
        List<PlaceGap> gaps = [];
        foreach (var (api, service) in services.Where(it => it.Value.Serving < it.Value.Wanted))
        {
            _lastShort[api] = atUnixMs;
            gaps.AddRange(service.Failed);
            // A first start or a planned restart is no outage. The start of a replacement prolongs one.
            var hasFailed = service.Failed.Count > 0 || service.LacksNodes || inOutage.Contains(api);
            if (service.Awaited is { } awaited && hasFailed)
                gaps.Add(awaited);
        }
        foreach (var api in _lastShort.Where(it => atUnixMs - it.Value > MemoryMs).Select(it => it.Key).ToList())
            _lastShort.Remove(api);
        return [.. gaps.OrderBy(gap => gap.Subject)];
    }

    /// <summary>The places whose process is gone, and at which proctor expects none. Ask once the gaps are recorded.</summary>
    public List<HealthSubject> ListVacated(
        long atUnixMs,
        IReadOnlyDictionary<string, PlacedService> services,
        MissingPlaces places
    ) =>
        [
            .. places.All.Where(subject =>
                services.GetValueOrDefault(subject.Instance.Api) is { } service
                    ? service.Serving < service.Wanted || atUnixMs - places.SinceOf(subject) >= LagMs
                    : _lastShort.ContainsKey(subject.Instance.Api)
            ),
        ];
}
