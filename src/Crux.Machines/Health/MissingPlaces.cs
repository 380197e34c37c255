namespace Crux.Machines.Health;

/// <summary>The places whose process has failed or was lost, and that nothing has replaced yet.</summary>
/// <remarks>It has at most one entry for each history.</remarks>
internal sealed class MissingPlaces
{
    private readonly Dictionary<HealthSubject, long> _since = [];
    private readonly Dictionary<string, SortedSet<(long SinceUnixMs, HealthSubject Subject)>> _byApi = [];
    private readonly SortedSet<HealthSubject> _withGap = [];

    /// <summary>In a fixed order.</summary>
    public IEnumerable<HealthSubject> All => _since.Keys.Order();

    /// <summary>The places that have a <see cref="PlaceGap"/>. They are not among the others: proctor says when their outage ends.</summary>
    public IReadOnlyCollection<HealthSubject> WithGap => _withGap;

    public long SinceOf(HealthSubject subject) => _since[subject];

    public bool Contains(HealthSubject subject) => _since.ContainsKey(subject);

    /// <summary>The place of a service that has been missing for longest; null if none is.</summary>
    public HealthSubject? FindOldest(string api) => _byApi.GetValueOrDefault(api)?.Min.Subject;

    /// <summary>Call it whenever a history has changed.</summary>
    public void Note(HealthSeries series)
    {
        Remove(series.Subject);
        if (series.GapId is not null)
            _withGap.Add(series.Subject);
        if (series is not { HasPoints: false, Last.State: HealthState.Down })
            return;
        var api = series.Subject.Instance.Api;
        _since.Add(series.Subject, series.Last.AtUnixMs);
        _byApi.TryAdd(api, []);
        _byApi[api].Add((series.Last.AtUnixMs, series.Subject));
    }

    public void Remove(HealthSubject subject)
    {
        _withGap.Remove(subject);
        if (!_since.Remove(subject, out var since))
            return;
        var places = _byApi[subject.Instance.Api];
        places.Remove((since, subject));
        if (places.Count == 0)
            _byApi.Remove(subject.Instance.Api);
    }

    public void Clear()
    {
        _withGap.Clear();
        _since.Clear();
        _byApi.Clear();
    }
}
