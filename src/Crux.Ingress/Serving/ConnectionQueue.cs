using System.Net;
using System.Threading.Channels;
using Microsoft.AspNetCore.Connections;

namespace Crux.Ingress.Serving;

/// <summary>A transport for Kestrel whose connections the gateway has accepted. The gateway keeps the listeners, to pass them to its successor.</summary>
internal sealed class ConnectionQueue : EndPoint, IConnectionListener
{
    /// <summary>Kestrel takes each at once. With more waiting, a further one is closed.</summary>
    private const int MaxWaiting = 16_384;

    private readonly Channel<ConnectionContext> _accepted = Channel.CreateBounded<ConnectionContext>(MaxWaiting);

    public EndPoint EndPoint => this;

    public bool TryAdd(ConnectionContext connection) => _accepted.Writer.TryWrite(connection);

    public async ValueTask<ConnectionContext?> AcceptAsync(CancellationToken cancellationToken = default) =>
        await _accepted.Reader.WaitToReadAsync(cancellationToken)
            ? await _accepted.Reader.ReadAsync(cancellationToken)
            : null;

    public ValueTask UnbindAsync(CancellationToken cancellationToken = default) => DisposeAsync();

    public ValueTask DisposeAsync()
    {
        _accepted.Writer.TryComplete();
        return ValueTask.CompletedTask;
    }

    /// <summary>Each of its endpoints is its own listener.</summary>
    internal sealed class Factory : IConnectionListenerFactory
    {
        public ValueTask<IConnectionListener> BindAsync(
            EndPoint endpoint,
            CancellationToken cancellationToken = default
        ) => new((ConnectionQueue)endpoint);
    }
}
