using System.Net;
using System.Net.Sockets;

namespace Crux.Ingress.Serving;

/// <summary>Limits the connections of each client address, so that one can't use up the node's. It does no IO.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ClientLimits
{
    /// <summary>A further connection from one address is reset.</summary>
    public const int MaxOpen = 1_024;

    /// <summary>So many TLS connections may begin at once, and then so many a second. Further ones are reset before their handshake.</summary>
    public const int HandshakeBurst = 500,
        HandshakesPerSecond = 100;

    /// <summary>With more, the addresses that have no connection are forgotten.</summary>
    private const int MaxClients = 65_536;

    private readonly Dictionary<IPAddress, Client> _clients = [];

    /// <summary>Counts a connection unless it is beyond a limit. Call <see cref="Leave"/> when it has ended.</summary>
    public bool TryEnter(IPAddress address, bool isTls, long nowMs)
    {
        var key = KeyOf(address);
        lock (_clients)
        {
            if (_clients.Count >= MaxClients)
                _clients.Where(it => it.Value.Open == 0).ToList().ForEach(it => _clients.Remove(it.Key));
            var client = _clients.GetValueOrDefault(key, new(0, HandshakeBurst, nowMs));
            var handshakes = Math.Min(
                HandshakeBurst,
                client.Handshakes + ((nowMs - client.SeenMs) * HandshakesPerSecond / 1e3)
            );
            if (client.Open >= MaxOpen || (isTls && handshakes < 1))
                return false;
            _clients[key] = new(client.Open + 1, handshakes - (isTls ? 1 : 0), nowMs);
            return true;
        }
    }

    public void Leave(IPAddress address)
    {
        var key = KeyOf(address);
        lock (_clients)
            _clients[key] = _clients[key] with { Open = _clients[key].Open - 1 };
    }

    // One IPv6 client has a whole /64.
    private static IPAddress KeyOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6
            ? new([.. address.GetAddressBytes()[..8], .. new byte[8]])
            : address;

    private readonly record struct Client(int Open, double Handshakes, long SeenMs);
}
