namespace Crux.Node.Flock;

/// <summary>
/// Has the flock's thread run before the compiler and the servers, for as long as it needs little: a beat that waits for a core is a
/// late one. Anybody can make it busy by sending garbage, so a busy one waits like all others (ADR 0063).
/// </summary>
/// <remarks>That thread alone calls it.</remarks>
/// <param name="thread">The one that calls.</param>
/// <param name="refused">Called once, where the priority can't be changed or somebody else has; from then on it is left alone.</param>
internal sealed class Precedence(IScheduledThread thread, Action refused)
{
    /// <summary>Nine times the weight of a usual thread.</summary>
    public const int Nice = -10;

    /// <summary>The part of a core that it may take with precedence: what it would get without, beside one busy program.</summary>
    public const double ModestShare = 0.5;

    /// <summary>Time between two looks at what it took.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(1);

    /// <summary>How long it has to be modest again before it gets precedence back.</summary>
    public static readonly TimeSpan Calm = TimeSpan.FromSeconds(10);

    private (Instant At, TimeSpan Used)? _lastLook;
    private Instant? _busyAt;
    private int _nice;
    private bool _isRefused;

    /// <summary>Call at each turn of the loop; it costs nothing but once a <see cref="Period"/>.</summary>
    /// <param name="now">The loop's clock.</param>
    /// <param name="behindSince">Since when it has not come to the end of its datagrams: where the whole process gets less than half a core, a flood shows only by that.</param>
    public void Mind(Instant now, Instant? behindSince)
    {
        if (_isRefused || now - _lastLook?.At < Period)
            return;
        var used = thread.Used;
        if (now - behindSince >= Period || (_lastLook is { } last && used - last.Used > (now - last.At) * ModestShare))
            _busyAt = now;
        _lastLook = (now, used);
        var wanted = now - _busyAt < Calm ? 0 : Nice;
        if (wanted == _nice)
            return;
        _isRefused = !thread.TryChangeNice(_nice, wanted);
        _nice = wanted;
        if (_isRefused)
            refused();
    }
}
