using System.Net;

namespace Crux.Listening;

/// <summary>
/// For each turn of <paramref name="turnstile"/> a listener accepts one connection, or several that <paramref name="guard"/> would close now:
/// a busy process has few turns, and one stranger would take them all (docs/adr/0074).
/// </summary>
/// <remarks>Not thread-safe: it belongs to one listener's loop.</remarks>
public sealed class AcceptPace(Turnstile turnstile, HandshakeGuard guard)
{
    /// <summary>Connections of one turn. To close one costs something too: without a bound a stranger decides how much time goes into that.</summary>
    public const int MaxPerTurn = 32;

    private int _leftOfTurn;

    /// <summary>Returns when the next may be accepted; false where the listener is <paramref name="unbound"/>.</summary>
    internal ValueTask<bool> WaitAsync(CancellationToken unbound)
    {
        if (_leftOfTurn > 0)
            return new(!unbound.IsCancellationRequested);
        _leftOfTurn = MaxPerTurn;
        return turnstile.PassAsync(unbound);
    }

    internal void Accepted(EndPoint? remote, EndPoint bound) =>
        _leftOfTurn = remote is IPEndPoint from && bound is IPEndPoint to && guard.Shuns(from, to) ? _leftOfTurn - 1 : 0;
}
