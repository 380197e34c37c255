namespace Crux.Machines.Flock.Detection;

/// <summary>Boots that came into the view a moment ago. While a flock forms that is everybody; they are sorted only when somebody asks.</summary>
internal sealed class Newcomers
{
    /// <summary>Newcomers told from those that were here before; beyond it, the first ones are.</summary>
    public const int Max = 512;

    private readonly HashSet<ulong> _salts = [];

    // Who came is told once for each, and when, once for all that came together.
    private Latest<ulong> _came = new();
    private Latest<(Instant At, long First)> _times = new();
    private Instant _lastAt;
    private Instant _noneBefore = Instant.Never;
    private bool _isSorted = true;

    public Newcomers() => Holds = IsOne;

    public bool Any => !_came.IsEmpty;

    /// <summary>Whether a boot is one.</summary>
    public Predicate<ulong> Holds { get; }

    public void Add(ReadOnlySpan<ulong> salts, Instant now)
    {
        if (!Any || now != _lastAt)
        {
            _noneBefore = Instant.Min(_noneBefore, now);
            // Of the first of so many times nobody is left: at least one came at each.
            _times.Add([(_lastAt = now, _came.Next)], Max);
        }
        _came.Add(salts, Max);
        _isSorted = false;
    }

    /// <summary>Those that came before are none any more.</summary>
    public void Forget(Instant before)
    {
        if (before < _noneBefore)
            return;
        while (!_times.IsEmpty && _times[_times.First].At <= before)
        {
            _times.ForgetBefore(_times.First + 1);
            _came.ForgetBefore(_times.IsEmpty ? _came.Next : _times[_times.First].First);
            _isSorted = false;
        }
        _noneBefore = _times.IsEmpty ? Instant.Never : _times[_times.First].At;
    }

    private bool IsOne(ulong salt)
    {
        if (!_isSorted)
        {
            _isSorted = true;
            _salts.Clear();
            for (var number = _came.First; number < _came.Next; number++)
                _salts.Add(_came[number]);
        }
        return _salts.Contains(salt);
    }
}
