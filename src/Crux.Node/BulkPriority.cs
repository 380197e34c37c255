using System.Net.Security;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core.Features;

namespace Crux.Node;

/// <summary>Marks the packets of bulk connections, so that queues with priorities send the flock's datagrams and calls first.</summary>
internal static class BulkPriority
{
    private const int SocketLevel = 1,
        SocketPriority = 12,
        BulkBand = 2;
    private const int IpLevel = 0,
        TypeOfService = 1,
        Ipv6Level = 41,
        TrafficClass = 67;

    /// <summary>DSCP class selector 1, the usual mark of background traffic.</summary>
    private const int Background = 0x20;

    /// <summary>Has no effect on a connection that carries gRPC.</summary>
    public static void Apply(ConnectionContext connection)
    {
        if (
            connection
                .Features.Get<ITlsApplicationProtocolFeature>()
                ?.ApplicationProtocol.Span.SequenceEqual(SslApplicationProtocol.Http11.Protocol.Span) != true
            || connection.Features.Get<IConnectionSocketFeature>()?.Socket is not { } socket
        )
            return;
        try
        {
            var (level, name) =
                socket.AddressFamily == AddressFamily.InterNetworkV6
                    ? (Ipv6Level, TrafficClass)
                    : (IpLevel, TypeOfService);
            socket.SetRawSocketOption(level, name, BitConverter.GetBytes(Background));
            // Second, because setting the type of service resets the priority.
            socket.SetRawSocketOption(SocketLevel, SocketPriority, BitConverter.GetBytes(BulkBand));
        }
        catch (Exception problem) when (problem is SocketException or ObjectDisposedException)
        {
            // The connection has closed, or a sandbox forbids the marks. Transfers work without them.
        }
    }
}
