using System.Net;
using Microsoft.AspNetCore.Connections;

namespace Crux.Listening;

/// <summary>
/// Listens at one address, and accepts no connection while so many are open: the next ones wait in the kernel, where they cost this process nothing.
/// Kestrel's own limit accepts first and closes later, and a flood outruns that. A .NET process that has no descriptor left for a new thread dies.
/// </summary>
public sealed class BoundedListener(IConnectionListenerFactory transport, int places) : IConnectionListenerFactory, IConnectionListener
{
    private readonly SemaphoreSlim _free = new(places);
    private readonly CancellationTokenSource _unbound = new();
    private IConnectionListener? _inner;

    public EndPoint EndPoint => Inner.EndPoint;

    private IConnectionListener Inner => _inner ?? throw new InvalidOperationException("The listener is not bound.");

    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default)
    {
        _inner = await transport.BindAsync(endpoint, cancellationToken);
        return this;
    }

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default)
    {
        try
        {
            await _free.WaitAsync(_unbound.Token);
        }
        catch (OperationCanceledException)
        {
            return null;
        }
        return await Inner.AcceptAsync(cancellationToken) is { } connection ? new PlacedConnection(connection, _free) : null;
    }

    public async ValueTask UnbindAsync(CancellationToken cancellationToken = default)
    {
        await _unbound.CancelAsync();
        await Inner.UnbindAsync(cancellationToken);
    }

    // The places stay: a connection that was aborted gives its own back later.
    public async ValueTask DisposeAsync()
    {
        await _unbound.CancelAsync();
        if (_inner is not null)
            await _inner.DisposeAsync();
    }
}
