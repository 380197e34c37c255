using System.Net;
using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Node.Confab;

/// <summary>One non-blocking UDP socket that allocates nothing per datagram.</summary>
/// <remarks>One owner calls it.</remarks>
internal sealed class UdpLane : IDisposable
{
    private const int SolSocket = 1;
    private const int SoReuseAddress = 2;
    private const int SoMemInfo = 55;
    private const int MemInfoWords = 9;
    private const int MemInfoDrops = 8;

    /// <summary>A socket that reports an error this often in a row is beyond use.</summary>
    private const int MaxErrorsInARow = 16;

    private readonly Socket _socket;
    private readonly SocketAddress _to;
    private readonly SocketAddress _from;
    private int _errorsInARow;
    private volatile bool _closed;

    public UdpLane(AddressFamily family, int receiveBufferBytes, int sendBufferBytes)
    {
        _socket = new Socket(family, SocketType.Dgram, ProtocolType.Udp);
        (_to, _from) = (KernelAddress.Empty(family), KernelAddress.Empty(family));
        _socket.Blocking = false;
        _socket.ReceiveBufferSize = receiveBufferBytes;
        _socket.SendBufferSize = sendBufferBytes;
    }

    public nint Handle => _socket.Handle;

    public ushort Port => (ushort)((IPEndPoint)_socket.LocalEndPoint!).Port;

    public long DroppedByKernel
    {
        get
        {
            if (_closed)
                return 0;
            Span<byte> info = stackalloc byte[MemInfoWords * sizeof(uint)];
            return _socket.GetRawSocketOption(SolSocket, SoMemInfo, info) == info.Length
                ? BitConverter.ToUInt32(info[(MemInfoDrops * sizeof(uint))..])
                : 0;
        }
    }

    public void Bind(NetAddress address) => _socket.Bind(address.ToEndPoint());

    /// <summary>
    /// Whether another socket that allows it too may be bound to the same address and port. The raw option, because the
    /// framework's own sets SO_REUSEPORT along with it, and that would share inbound datagrams out between the sockets.
    /// </summary>
    public void ShareAddress(bool share) => _socket.SetRawSocketOption(SolSocket, SoReuseAddress, BitConverter.GetBytes(share ? 1 : 0));

    /// <summary>Whether the socket's send buffer has room: half of it, as the kernel counts.</summary>
    public bool HasRoom() => _socket.Poll(0, SelectMode.SelectWrite);

    /// <summary>Sends, or tells why the kernel won't take the datagram now.</summary>
    public SocketError Send(NetAddress to, ReadOnlySpan<byte> datagram)
    {
        KernelAddress.Write(_to, to);
        try
        {
            _socket.SendTo(datagram, SocketFlags.None, _to);
            return SocketError.Success;
        }
        catch (SocketException refused)
        {
            // A full buffer, a full neighbour table, no route, a firewall's refusal, a peer's closed port: all of them are "not now" to gossip.
            return refused.SocketErrorCode;
        }
    }

    /// <summary>Reads where <see cref="SocketPoller"/> has seen something; to find nothing costs an exception.</summary>
    public bool TryReceive(Span<byte> buffer, out NetAddress from, out int length)
    {
        (from, length) = (default, 0);
        try
        {
            length = _socket.ReceiveFrom(buffer, SocketFlags.None, _from);
            (from, _errorsInARow) = (KernelAddress.Read(_from), 0);
            return true;
        }
        catch (SocketException error) when (error.SocketErrorCode == SocketError.MessageSize)
        {
            length = buffer.Length;
            return true;
        }
        catch (SocketException nothing) when (nothing.SocketErrorCode == SocketError.WouldBlock)
        {
            // What had come has a wrong check sum: the kernel looks at that when it is read, and drops it. No error of this socket, and anybody can send those.
            return false;
        }
        catch (SocketException) when (_errorsInARow++ < MaxErrorsInARow)
        {
            // An ICMP error of an earlier send surfaces here; reading it clears it.
            return false;
        }
    }

    public void Dispose()
    {
        _closed = true;
        _socket.Dispose();
    }
}
