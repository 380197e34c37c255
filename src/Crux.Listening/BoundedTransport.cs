using System.Net;
using System.Net.Sockets;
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

    /// <summary>The places of the server's Unix sockets, whose addresses can't carry any; null leaves those as they are.</summary>
    public ConnectionPlaces? UnixPlaces { get; init; }

    /// <inheritdoc/>
    public bool CanBind(EndPoint endpoint) => PlacesOf(endpoint) is not null;

    /// <inheritdoc/>
    public async ValueTask<IConnectionListener> BindAsync(EndPoint endpoint, CancellationToken cancellationToken = default) =>
        new BoundedListener(
            await _sockets.BindAsync(endpoint, cancellationToken), PlacesOf(endpoint)!, (endpoint as BoundedEndPoint)?.Pace,
            new ListenerReporter(loggers.CreateLogger<BoundedListener>(), TimeProvider.System));

    private ConnectionPlaces? PlacesOf(EndPoint endpoint) => endpoint is UnixDomainSocketEndPoint ? UnixPlaces : (endpoint as BoundedEndPoint)?.Places;
}
