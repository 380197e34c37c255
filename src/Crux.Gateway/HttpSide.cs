using System.Net.Sockets;
using Google.Protobuf;

namespace Crux.Gateway;

/// <summary>The part of a gateway that serves routes. It is made when the node first has any, so other gateways never load a web server.</summary>
/// <remarks>Thread-safe.</remarks>
public abstract class HttpSide : IAsyncDisposable
{
    /// <param name="retiring">Asks clients to take their next request to a new connection, which the successor gets.</param>
    public delegate Task<HttpSide> Starter(
        NodeLink node,
        Dialer dialer,
        GatewayFolder folder,
        CancellationToken retiring
    );

    /// <summary>Whether one of its ports can't be opened.</summary>
    public bool LacksPort { get; set; }

    /// <summary>When it returns, new requests get the routes that the daemon has sent last.</summary>
    public abstract void CatchUp();

    /// <summary>Serves a client until its connection ends.</summary>
    public abstract Task ServeAsync(Socket socket, bool isTls);

    /// <summary>The same for a client of a TCP route.</summary>
    public abstract Task ServeTcpAsync(Socket socket, int port);

    /// <summary>What it has counted since the last call; empty if nothing.</summary>
    public abstract ByteString TakeReport();

    public abstract ValueTask DisposeAsync();
}
