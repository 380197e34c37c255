namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Times the problems that are not alerts yet, and the absence of those that are. It does no IO.</summary>
internal sealed class GraceBook
{
    /// <summary>A problem that is away for less is still the same, such as a process that runs for a moment between crashes.</summary>
    public static readonly TimeSpan Clearance = TimeSpan.FromSeconds(30);

    /// <summary>A longer gap between two observations counts as this: the node was paused, or was not the sender.</summary>
    private static readonly TimeSpan MaxStep = TimeSpan.FromSeconds(5);

    private readonly Dictionary<string, Timing> _timings = [];
    private readonly Dictionary<string, TimeSpan> _absences = [];
    private Instant? _last;

    /// <param name="open">The keys of the open alerts.</param>
    public void Advance(Observation seen, IReadOnlySet<string> open, Instant now)
    {
        var step = _last is { } last ? TimeSpan.FromTicks(Math.Min((now - last).Ticks, MaxStep.Ticks)) : TimeSpan.Zero;
        _last = now;
        foreach (var problem in seen.Problems.Where(it => it.Kind != AlertKinds.NodeDrained))
        {
            _absences.Remove(problem.Key);
            var excuse = seen.ExcuseOf(problem);
            // The time before the first sight of a problem does not count for it.
            _timings[problem.Key] = _timings.TryGetValue(problem.Key, out var before)
                ? before.After(step, excuse, problem.Critical)
                : default;
        }
        foreach (var key in _timings.Keys.Union(open).Where(key => seen.Find(key) is null).ToList())
        {
            _absences[key] = _absences.GetValueOrDefault(key) + (seen.IsComplete ? step : TimeSpan.Zero);
            if (_absences[key] >= Clearance)
                _timings.Remove(key);
        }
        foreach (var key in _absences.Keys.Where(key => !open.Contains(key) && !_timings.ContainsKey(key)).ToList())
            _absences.Remove(key);
    }

    /// <summary>Null if the problem is there.</summary>
    public TimeSpan? AbsenceOf(string key) => _absences.TryGetValue(key, out var time) ? time : null;

    /// <summary>Whether the problem has been away for <see cref="Clearance"/>, or was never there.</summary>
    public bool IsOver(string key) => !_timings.ContainsKey(key);

    public TimeSpan AgeOf(string key) => _timings.GetValueOrDefault(key).Unrequested;

    public bool HasOutlasted(Problem problem) =>
        _timings.GetValueOrDefault(problem.Key) is var timing
        && (timing.Unexcused >= AlertKinds.GraceOf(problem) || timing.Unrequested >= AlertKinds.ChangeGrace);

    /// <summary>Whether it has been critical for long enough, and not only at this moment.</summary>
    public bool IsCritical(string key) => _timings.GetValueOrDefault(key).Critical >= AlertKinds.ShortGrace;

    private readonly record struct Timing(TimeSpan Unexcused, TimeSpan Unrequested, TimeSpan Critical)
    {
        public Timing After(TimeSpan step, Excuse excuse, bool isCritical) =>
            excuse switch
            {
                Excuse.Requested => default,
                Excuse.Changing => this with { Unrequested = Unrequested + step },
                _ => new(Unexcused + step, Unrequested + step, isCritical ? Critical + step : Critical),
            };
    }
}
