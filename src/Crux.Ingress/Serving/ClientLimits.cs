using System.Net;
using System.Net.Sockets;
using Crux.Listening;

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
            var now = TimeSpan.FromMilliseconds(nowMs);
            if (!_clients.TryGetValue(key, out var client))
                client = new(Open: 0, new Allowance(HandshakeBurst, HandshakesPerSecond, now));
            if (client.Open >= MaxOpen || (isTls && client.Handshakes.At(now) < 1))
                return false;
            if (isTls)
                client.Handshakes.Take(1, now);
            _clients[key] = client with { Open = client.Open + 1 };
            return true;
        }
    }

    public void Leave(IPAddress address)
    {
        var key = KeyOf(address);
        lock (_clients)
            _clients[key] = _clients[key] with { Open = _clients[key].Open - 1 };
    }

    /// <summary>One IPv6 client has a whole /64.</summary>
    public static IPAddress KeyOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetworkV6
            ? new([.. address.GetAddressBytes()[..8], .. new byte[8]])
            : address;

    private readonly record struct Client(int Open, Allowance Handshakes);
}
