using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Crux.Listening;

/// <summary>
/// Hands a connection to Kestrel only when it has a place, and accepts no other meanwhile: those wait in the kernel, where they cost this process nothing.
/// Kestrel's own limit accepts first and closes later, and a flood outruns that.
/// </summary>
internal sealed class BoundedListener(IConnectionListener inner, ConnectionPlaces places, AcceptPace? pace, ListenerReporter reporter) : IConnectionListener
{
    private readonly CancellationTokenSource _unbound = new();

    public EndPoint EndPoint => inner.EndPoint;

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        if (pace is not null && !await pace.WaitAsync(_unbound.Token))
            return null;
        // The connection first: a port where nobody calls must not keep a place from the others.
        if (await inner.AcceptAsync(cancellationToken) is not { } connection)
            return null;
        pace?.Accepted(connection.RemoteEndPoint, EndPoint);
        var placed = places.Free.WaitAsync(_unbound.Token);
        if (!placed.IsCompleted)
            reporter.Full(EndPoint, places.Count);
        await placed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!placed.IsCompletedSuccessfully)
        {
            await connection.DisposeAsync();
            return null;
        }
        var accepted = new PlacedConnection(connection, places.Free);
        accepted.Features.Set(accepted);
        return accepted;
    }

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await _unbound.CancelAsync();
        await inner.UnbindAsync(cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await _unbound.CancelAsync();
        await inner.DisposeAsync();
    }
}
