namespace Crux.Scheduling.Proctor;

/// <summary>
/// The services whose plan is stale, and those that wait for a time. Those that an event has touched come first, in the order of the
/// events. Those that a change of the nodes may concern come last.
/// </summary>
internal sealed class ServiceQueue
{
    private readonly Line _touched = new(),
        _suspect = new();
    private readonly HashSet<string> _stale = [];
    private readonly SortedSet<string> _requested = new(StringComparer.Ordinal);
    private readonly SortedSet<(Instant Due, string Name)> _timers = [];
    private readonly Dictionary<string, Instant> _due = [],
        _pausedUntil = [];

    /// <summary>Those that a change of the intent has touched. While there is one, the change is not planned yet.</summary>
    public IReadOnlyCollection<string> Requested => _requested;

    public Instant NextDue =>
        !_touched.IsEmpty || !_suspect.IsEmpty ? Instant.Zero
        : _timers.Count == 0 ? Instant.Never
        : _timers.Min.Due;

    public bool Contains(string name) => _stale.Contains(name);

    /// <summary>Whether a service must be planned before one that depends on it.</summary>
    public bool MustPrecede(string name, Instant now) =>
        _suspect.Contains(name) || (_stale.Contains(name) && !IsPaused(name, now));

    public void Touch(IEnumerable<string> names, bool isRequested = false)
    {
        foreach (var name in names)
        {
            _stale.Add(name);
            _touched.Add(name);
            if (isRequested)
                _requested.Add(name);
        }
    }

    /// <summary>Has these services planned when no touched one waits.</summary>
    public void Suspect(IEnumerable<string> names)
    {
        foreach (var name in names)
        {
            _stale.Add(name);
            _suspect.Add(name);
        }
    }

    public void TouchDue(Instant now)
    {
        var names = _timers.TakeWhile(timer => timer.Due <= now).Select(timer => timer.Name).ToList();
        names.ForEach(name => WakeAt(name, Instant.Never));
        Touch(names);
    }

    public void WakeAt(string name, Instant due)
    {
        if (_due.Remove(name, out var earlier))
            _timers.Remove((earlier, name));
        if (due == Instant.Never)
            return;
        _due[name] = due;
        _timers.Add((due, name));
    }

    /// <summary>The same, unless it is due sooner.</summary>
    public void WakeBy(string name, Instant due)
    {
        if (due < _due.GetValueOrDefault(name, Instant.Never))
            WakeAt(name, due);
    }

    /// <summary>Until then only a change of the intent has the service planned. Other events wait.</summary>
    public void Pause(string name, Instant until)
    {
        if (until == Instant.Zero)
            _pausedUntil.Remove(name);
        else
            _pausedUntil[name] = until;
    }

    /// <summary>The next service to plan; null if there is none now. It stays until <see cref="Remove"/>.</summary>
    public string? Peek(Instant now)
    {
        while ((_touched.First ?? _suspect.First) is { } name)
        {
            if (!IsPaused(name, now))
                return name;
            _touched.Remove(name);
            _suspect.Remove(name);
            WakeAt(name, _pausedUntil[name]);
        }
        return null;
    }

    public void Remove(string name)
    {
        _requested.Remove(name);
        _stale.Remove(name);
        _touched.Remove(name);
        _suspect.Remove(name);
    }

    private bool IsPaused(string name, Instant now) =>
        now < _pausedUntil.GetValueOrDefault(name, Instant.Zero) && !_requested.Contains(name);

    /// <summary>A queue that has each name once.</summary>
    private sealed class Line
    {
        private readonly LinkedList<string> _order = [];
        private readonly Dictionary<string, LinkedListNode<string>> _places = [];

        public bool IsEmpty => _order.Count == 0;

        public string? First => _order.First?.Value;

        public bool Contains(string name) => _places.ContainsKey(name);

        public void Add(string name)
        {
            if (!Contains(name))
                _places[name] = _order.AddLast(name);
        }

        public void Remove(string name)
        {
            if (_places.Remove(name, out var place))
                _order.Remove(place);
        }
    }
}
