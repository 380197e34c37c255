using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Crux.Linux;

/// <summary>A listening TCP socket of this machine.</summary>
public readonly record struct Listener(uint User, uint Inode)
{
    private const int Netlink = 16,
        Datagram = 2,
        SocketDiagnostics = 4,
        RequestBytes = 72;
    private const byte ByFamily = 20,
        IsRequest = 1,
        Internet = 2,
        Internet6 = 10,
        Tcp = 6,
        Listening = 10;
    private const int StateAt = 17,
        UserAt = 80,
        InodeAt = 84;

    /// <summary>The one that would get a connection to this address, also a wildcard. Null if there is none, or the kernel does not tell.</summary>
    public static Listener? At(IPAddress address, int port)
    {
        // struct nlmsghdr and struct inet_diag_req_v2. With no remote address, the kernel looks for a listener. See sock_diag(7).
        Span<byte> message = stackalloc byte[512];
        (message[0], message[4], message[6], message[17]) = (RequestBytes, ByFamily, IsRequest, Tcp);
        message[16] = address.AddressFamily == AddressFamily.InterNetwork ? Internet : Internet6;
        message[20..24].Fill(byte.MaxValue);
        BinaryPrimitives.WriteUInt16BigEndian(message[24..], (ushort)port);
        address.TryWriteBytes(message[28..], out _);
        message[64..RequestBytes].Fill(byte.MaxValue);
        var descriptor = Libc.Socket(Netlink, Datagram | Libc.CloseOnExec | Libc.NonBlocking, SocketDiagnostics);
        if (descriptor < 0)
            return null;
        using var kernel = Libc.Own(descriptor, "open a netlink socket");
        var isAnswered =
            Libc.Write(kernel, message, RequestBytes) > 0 && Libc.Read(kernel, message, message.Length) > InodeAt;
        return isAnswered && message[4] == ByFamily && message[StateAt] == Listening
            ? new(BitConverter.ToUInt32(message[UserAt..]), BitConverter.ToUInt32(message[InodeAt..]))
            : null;
    }
}
