using System.Net;
using System.Net.Sockets;

namespace Crux.Ingress.Addresses;

/// <summary>Sends to and hears all machines on one interface's network, and no others.</summary>
/// <remarks>Not thread-safe. It uses the group of all hosts, which switches never filter and routers never pass on.</remarks>
internal sealed class AddressSocket : IDisposable
{
    public const int Port = 23125;

    // IP_MULTICAST_IF, as Linux numbers it.
    private const int MulticastInterface = 32;

    private static readonly IPAddress AllHosts = IPAddress.Parse("224.0.0.1"),
        AllHostsV6 = IPAddress.Parse("ff02::1");

    private readonly Socket _socket;
    private readonly IPEndPoint _group;
    private readonly byte[] _buffer = new byte[AddressCodec.MaxBytes];

    /// <exception cref="SocketException">Another program has the port, or the interface has gone.</exception>
    public AddressSocket(AddressFamily family, int index)
    {
        Interface = index;
        var isV4 = family == AddressFamily.InterNetwork;
        _group = new(isV4 ? AllHosts : new IPAddress(AllHostsV6.GetAddressBytes(), index), Port);
        _socket = new(family, SocketType.Dgram, ProtocolType.Udp) { Blocking = false };
        try
        {
            // Each address has a socket, and so has each gateway while one replaces the other.
            _socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, true);
            // struct ip_mreqn, of which only the index is set.
            if (isV4)
                _socket.SetRawSocketOption(0, MulticastInterface, [.. new byte[8], .. BitConverter.GetBytes(index)]);
            _socket.Bind(_group);
        }
        catch
        {
            _socket.Dispose();
            throw;
        }
    }

    public int Interface { get; }

    /// <summary>Returns when a datagram waits, or after <paramref name="limit"/>.</summary>
    public void Wait(TimeSpan limit) => _socket.Poll(limit, SelectMode.SelectRead);

    /// <summary>Returns false if no datagram waits. The next call overwrites it.</summary>
    public bool TryReceive(out ReadOnlySpan<byte> datagram)
    {
        var length = _socket.Receive(_buffer, SocketFlags.None, out var error);
        datagram = _buffer.AsSpan(0, error == SocketError.Success ? length : 0);
        return error is SocketError.Success or SocketError.MessageSize;
    }

    public void Send(byte[] datagram)
    {
        try
        {
            _socket.SendTo(datagram, _group);
        }
        catch (SocketException)
        {
            // To the others this is a loss like any other.
        }
    }

    public void Dispose() => _socket.Dispose();
}
