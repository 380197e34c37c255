using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Crux.Linux;

namespace Crux.Gateway;

/// <summary>Asks the kernel whose socket is at the other end of an IPv4 connection within this machine.</summary>
public static class LoopbackUser
{
    private const int Netlink = 16,
        Datagram = 2,
        SocketDiagnostics = 4,
        RequestBytes = 72;
    private const byte ByFamily = 20,
        IsRequest = 1,
        Internet = 2,
        Tcp = 6,
        Listening = 10;
    private const int StateAt = 17,
        UserAt = 80,
        InodeAt = 84;

    /// <summary>Whether it belongs to this process's user or to root.</summary>
    public static bool IsOwn(Socket connection) =>
        Of(connection) is { } user && (user == 0 || user == Libc.EffectiveUser());

    /// <summary>Null if the other end is closed and the kernel no longer shows its owner.</summary>
    internal static uint? Of(Socket connection)
    {
        var (theirs, ours) = ((IPEndPoint)connection.RemoteEndPoint!, (IPEndPoint)connection.LocalEndPoint!);
        // struct nlmsghdr and struct inet_diag_req_v2, for one socket in any state and with any cookie. See sock_diag(7).
        Span<byte> message = stackalloc byte[512];
        (message[0], message[4], message[6], message[16], message[17]) = (
            RequestBytes,
            ByFamily,
            IsRequest,
            Internet,
            Tcp
        );
        message[20..24].Fill(byte.MaxValue);
        BinaryPrimitives.WriteUInt16BigEndian(message[24..], (ushort)theirs.Port);
        BinaryPrimitives.WriteUInt16BigEndian(message[26..], (ushort)ours.Port);
        theirs.Address.TryWriteBytes(message[28..], out _);
        ours.Address.TryWriteBytes(message[44..], out _);
        message[64..RequestBytes].Fill(byte.MaxValue);
        using var kernel = Libc.Own(
            Libc.Socket(Netlink, Datagram | Libc.CloseOnExec | Libc.NonBlocking, SocketDiagnostics),
            "open a netlink socket"
        );
        Libc.Demand((int)Libc.Write(kernel, message, RequestBytes), "ask for the owner of a socket");
        // A closed socket has no inode. Recent kernels show its owner until its FIN is acknowledged; otherwise it shows uid 0, which must not count as root.
        // For one that is gone, the kernel may answer with a listener on its port.
        return
            Libc.Read(kernel, message, message.Length) > InodeAt
            && message[4] == ByFamily
            && message[StateAt] != Listening
            && (BitConverter.ToUInt32(message[InodeAt..]) != 0 || BitConverter.ToUInt32(message[UserAt..]) != 0)
            ? BitConverter.ToUInt32(message[UserAt..])
            : null;
    }
}
