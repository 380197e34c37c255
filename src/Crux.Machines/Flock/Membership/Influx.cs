namespace Crux.Machines.Flock.Membership;

/// <summary>Whether members come into a view by the dozen, as when racks power on. One now and then is no influx.</summary>
internal struct Influx
{
    /// <summary>So many within a <see cref="Window"/> are one.</summary>
    public const int Many = 32;

    /// <summary>Also how long it lasts after the last of them: the time between two comparisons of the largest views.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMilliseconds(400);

    private Instant _countsUntil;
    private Instant _lastsUntil;
    private int _count;

    /// <summary>So many have come just now.</summary>
    public void Note(Instant now, int members)
    {
        if (now >= _countsUntil)
            (_countsUntil, _count) = (now + Window, 0);
        _count += members;
        if (_count >= Many)
            _lastsUntil = now + Window;
    }

    public readonly bool Lasts(Instant now) => now < _lastsUntil;
}
