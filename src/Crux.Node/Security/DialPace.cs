using Crux.Services;

namespace Crux.Node.Security;

/// <summary>
/// Spaces the connections that this node opens to one peer. An overloaded peer closes them, and each caller would try again at once.
/// The longest gap grows with the flock, so that all nodes together open no more than the peer can accept.
/// </summary>
internal sealed class DialPace
{
    /// <summary>The gap doubles so many times until it is the longest.</summary>
    private const int Doublings = 3;

    private Instant? _last;
    private int _repeats;

    /// <summary>How long a connection that is wanted now has to wait.</summary>
    /// <param name="random">From 0 to 1.</param>
    public TimeSpan WaitFor(Instant now, GroupSnapshot view, double random)
    {
        var longest = Stagger.IsCentral(view) ? TimeSpan.Zero : Stagger.SpreadOf(view);
        if (_last is not { } last || now - last >= 2 * longest)
        {
            _repeats = 0;
            _last = now;
            return TimeSpan.Zero;
        }
        var gap = longest / (1 << Math.Max(0, Doublings - _repeats++)) * (0.5 + (random / 2));
        // A caller that has given up waiting leaves its turn to the next one.
        _last = last > now ? last : Instant.Max(now, last + gap);
        return _last.Value - now;
    }
}
