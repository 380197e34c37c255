namespace Crux.Scheduling.Proctor;

/// <summary>
/// The services that an event has touched, in the order of the events, and those that wait for a time. Each is in it once.
/// </summary>
internal sealed class ServiceQueue
{
    private readonly Queue<string> _order = new();
    private readonly HashSet<string> _touched = [];
    private readonly SortedSet<string> _requested = new(StringComparer.Ordinal);
    private readonly SortedSet<(Instant Due, string Name)> _timers = [];
    private readonly Dictionary<string, Instant> _due = [];

    public bool IsEmpty => _touched.Count == 0;

    /// <summary>Those that a change of the intent has touched. While there is one, the change is not planned yet.</summary>
    public IReadOnlyCollection<string> Requested => _requested;

    public Instant NextDue => _timers.Count == 0 ? Instant.Never : _timers.Min.Due;

    public bool Contains(string name) => _touched.Contains(name);

    public void Touch(IEnumerable<string> names, bool isRequested = false)
    {
        foreach (var name in names)
        {
            if (_touched.Add(name))
                _order.Enqueue(name);
            if (isRequested)
                _requested.Add(name);
        }
    }

    public void TouchDue(Instant now) => Touch(_timers.TakeWhile(timer => timer.Due <= now).Select(timer => timer.Name));

    public void WakeAt(string name, Instant due)
    {
        if (_due.Remove(name, out var earlier))
            _timers.Remove((earlier, name));
        if (due == Instant.Never)
            return;
        _due[name] = due;
        _timers.Add((due, name));
    }

    /// <summary>The service that has waited longest; null if none waits. It stays until <see cref="Remove"/>.</summary>
    public string? Peek()
    {
        while (_order.TryPeek(out var name) && !_touched.Contains(name))
            _order.Dequeue();
        return _order.TryPeek(out var first) ? first : null;
    }

    /// <summary>Returns whether the service was waiting.</summary>
    public bool Remove(string name)
    {
        _requested.Remove(name);
        return _touched.Remove(name);
    }
}
