using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Crux.Listening;

/// <summary>What stands before a listener's TLS: it bounds how many handshakes strangers get, and how much processor time.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="time">By which failures are forgiven.</param>
/// <param name="threadTime">The processor time that the calling thread has used so far; null for the kernel's count.</param>
public sealed class HandshakeGuard(TimeProvider time, Func<TimeSpan>? threadTime = null)
{
    private readonly HandshakeRoom _room = new(time);
    private readonly HandshakeBudget _budget = new(time);

    /// <summary>
    /// Begins a handshake with <paramref name="source"/>; null where its connection is to be closed. What the calling asynchronous method
    /// does from here on, and all that it awaits, is on that source's account until the handshake is over.
    /// </summary>
    public MeteredHandshake? TryBegin(NetAddress source) =>
        _budget.DebtOf(source) < HandshakeBudget.Burst && _room.TryEnter(source) is { } pass ? new(source, pass, _budget, threadTime ?? ThreadTime.Read) : null;

    /// <summary>
    /// The layer below TLS: passes a connection on to <paramref name="next"/> with its <see cref="MeteredHandshake"/> among its features, or closes it
    /// and tells <paramref name="refused"/>.
    /// </summary>
    public async Task LetInAsync(ConnectionContext connection, ConnectionDelegate next, Action? refused = null)
    {
        // Only a test's network has ends without addresses.
        using var handshake = connection.RemoteEndPoint is IPEndPoint remote ? TryBegin(NetAddress.From(remote)) : null;
        if (handshake is null && connection.RemoteEndPoint is IPEndPoint)
        {
            refused?.Invoke();
            connection.Abort();
            return;
        }
        if (handshake is not null)
        {
            connection.Features.Set(handshake);
            connection.Transport = handshake.Watch(connection.Transport);
        }
        await next(connection);
    }
}
