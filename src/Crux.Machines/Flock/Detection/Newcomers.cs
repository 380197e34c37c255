namespace Crux.Machines.Flock.Detection;

/// <summary>Boots that came into the view a moment ago. While a flock forms that is everybody; they are sorted only when somebody asks.</summary>
internal sealed class Newcomers
{
    /// <summary>Newcomers told from those that were here before; beyond it, the first ones are.</summary>
    public const int Max = 512;

    // A ring, by number: who came is told once for each, and when, once for all that came together.
    private readonly Queue<(Instant At, long First)> _times = new();
    private readonly HashSet<ulong> _salts = [];
    private ulong[] _came = [];
    private Instant _lastAt;
    private Instant _noneBefore = Instant.Never;
    private long _first;
    private long _next;
    private bool _isSorted = true;

    public Newcomers() => Holds = IsOne;

    public bool Any => _first < _next;

    /// <summary>Whether a boot is one.</summary>
    public Predicate<ulong> Holds { get; }

    public void Add(ReadOnlySpan<ulong> salts, Instant now)
    {
        while (_next - _first + salts.Length > _came.Length && _came.Length < Max)
            Grow();
        if (!Any || now != _lastAt)
        {
            // Of the first of so many times nobody is left: at least one came at each.
            if (_times.Count == Max)
                _times.Dequeue();
            _noneBefore = Instant.Min(_noneBefore, now);
            _times.Enqueue((_lastAt = now, _next));
        }
        // Its length is a power of two.
        while (!salts.IsEmpty)
        {
            var room = _came.AsSpan((int)_next & (_came.Length - 1));
            var count = Math.Min(salts.Length, room.Length);
            salts[..count].CopyTo(room);
            salts = salts[count..];
            _next += count;
        }
        _first = Math.Max(_first, _next - Max);
        _isSorted = false;
    }

    /// <summary>Those that came before are none any more.</summary>
    public void Forget(Instant before)
    {
        if (before < _noneBefore)
            return;
        while (_times.TryPeek(out var time) && time.At <= before)
        {
            _times.Dequeue();
            _first = Math.Max(_first, _times.TryPeek(out var later) ? later.First : _next);
            _isSorted = false;
        }
        _noneBefore = _times.TryPeek(out var first) ? first.At : Instant.Never;
    }

    private void Grow()
    {
        var room = new ulong[Math.Min(Max, Math.Max(8, 2 * _came.Length))];
        for (var number = _first; number < _next; number++)
            room[number % room.Length] = _came[number % _came.Length];
        _came = room;
    }

    private bool IsOne(ulong salt)
    {
        if (!_isSorted)
        {
            _isSorted = true;
            _salts.Clear();
            for (var number = _first; number < _next; number++)
                _salts.Add(_came[number % _came.Length]);
        }
        return _salts.Contains(salt);
    }
}
