using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Crux.Listening;

/// <summary>
/// Kestrel's sockets for each <see cref="BoundedEndPoint"/>; an application's other addresses stay as they are. Register it as an
/// <see cref="IConnectionListenerFactory"/> after Kestrel's own, for the last one that can bind an address does.
/// </summary>
public sealed class BoundedTransport(IOptions<SocketTransportOptions> options, ILoggerFactory loggers) : IConnectionListenerFactory, IConnectionListenerFactorySelector
{
    private readonly SocketTransportFactory _sockets = new(options, loggers);

    /// <inheritdoc/>
    public bool CanBind(EndPoint endpoint) => endpoint is BoundedEndPoint;

    /// <inheritdoc/>
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new BoundedListener(await _sockets.BindAsync(endpoint, cancellationToken), ((BoundedEndPoint)endpoint).Places, new ListenerReporter(loggers.CreateLogger<BoundedListener>(), TimeProvider.System));
}
