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
        !IsInDebt(source) && _room.TryEnter(source) is { } pass ? new(source, pass, _budget, threadTime ?? ThreadTime.Read) : null;

    /// <summary>
    /// The layer below TLS: passes a connection on to <paramref name="next"/> with its <see cref="MeteredHandshake"/> among its features, or closes it
    /// and tells <paramref name="refused"/>. <paramref name="bound"/> is what the listener was bound to, which may be every address.
    /// </summary>
    public async Task LetInAsync(ConnectionContext connection, ConnectionDelegate next, IPEndPoint bound, Action? refused = null)
    {
        // Only a test's network has ends without addresses.
        using var handshake = connection.RemoteEndPoint is IPEndPoint remote ? TryBegin(SourceOf(remote, bound)) : null;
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

    /// <summary>Whether <see cref="LetInAsync"/> would close a connection from <paramref name="remote"/> now, for what its own source has done.</summary>
    internal bool Shuns(IPEndPoint remote, IPEndPoint bound)
    {
        var source = SourceOf(remote, bound);
        return IsInDebt(source) || _room.HasHadItsShare(source);
    }

    private bool IsInDebt(NetAddress source) => _budget.DebtOf(source) >= HandshakeBudget.Burst;

    // Any user of this machine may speak from any of sixteen million loopback addresses. Only to a listener that is bound to one may each be a node.
    private static NetAddress SourceOf(IPEndPoint remote, IPEndPoint bound) =>
        NetAddress.From(IsLoopback(remote) && !IsLoopback(bound) ? new IPEndPoint(IPAddress.Loopback, 0) : remote);

    private static bool IsLoopback(IPEndPoint end) => IPAddress.IsLoopback(end.Address.IsIPv4MappedToIPv6 ? end.Address.MapToIPv4() : end.Address);
}
