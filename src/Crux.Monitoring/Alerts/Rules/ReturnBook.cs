namespace Crux.Monitoring.Alerts.Rules;

/// <summary>Adds up the outages that each end before their grace does. It does no IO.</summary>
internal sealed class ReturnBook
{
    /// <summary>So many of them within <see cref="Window"/> are an alert.</summary>
    public const int Limit = 3;

    public static readonly TimeSpan Window = TimeSpan.FromHours(6);

    private readonly Dictionary<string, Queue<Instant>> _ends = [];

    /// <summary>By key, the outages under way, and whether nothing has excused them so far.</summary>
    private readonly Dictionary<string, bool> _present = [];

    /// <param name="open">The keys of the open alerts. Their count begins anew.</param>
    /// <param name="isOver">Whether a problem has been away for long enough that its next sight is another outage.</param>
    public void Advance(Observation seen, IReadOnlySet<string> open, Func<string, bool> isOver, Instant now)
    {
        foreach (var problem in seen.Problems.Where(IsOutage))
            _present[problem.Key] =
                _present.GetValueOrDefault(problem.Key, true) && seen.ExcuseOf(problem) == Excuse.None;
        foreach (var (key, isUnexcused) in _present.Where(it => isOver(it.Key)).ToList())
        {
            _present.Remove(key);
            _ends.TryAdd(key, []);
            if (isUnexcused)
                _ends[key].Enqueue(now);
        }
        foreach (var (key, ends) in _ends.ToList())
        {
            while (ends.TryPeek(out var oldest) && now - oldest > Window)
                ends.Dequeue();
            if (ends.Count == 0 || open.Contains(key))
                _ends.Remove(key);
        }
    }

    /// <summary>Whether this outage is the one that reaches the limit.</summary>
    public bool KeepsReturning(Problem problem) =>
        _present.GetValueOrDefault(problem.Key) && _ends.GetValueOrDefault(problem.Key)?.Count + 1 >= Limit;

    // Other kinds come and go in healthy work, as an election does in an upgrade.
    private static bool IsOutage(Problem problem) =>
        problem.Kind is AlertKinds.ServiceShort or AlertKinds.NodeLost or "copy-lost";
}
