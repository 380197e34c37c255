using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>
/// What ICMP said to a UDP socket, in its own words. A socket's error is the same for a machine that is not there and for one whose firewall
/// rejects, as firewalld's does. See IP_RECVERR in ip(7), RFC 1812 section 5.2.7.1 and RFC 4443 section 3.1.
/// </summary>
public static partial class IcmpErrors
{
    private const int LevelV4 = 0, KeepErrorsV4 = 11, LevelV6 = 41, KeepErrorsV6 = 25;
    private const int FromErrorQueue = 0x2000, DontWait = 0x40;

    // A struct cmsghdr of 64-bit Linux, then a struct sock_extended_err: errno, origin, type, code.
    private const int OriginAt = 16 + 4, ControlBytes = 128;
    private const byte OfIcmp = 2, OfIcmpV6 = 3;

    private static bool IsKnown => OperatingSystem.IsLinux() && Environment.Is64BitProcess;

    /// <summary>Has the kernel keep them for this socket from now on.</summary>
    public static void Keep(Socket socket)
    {
        var (level, name) = socket.AddressFamily == AddressFamily.InterNetwork ? (LevelV4, KeepErrorsV4) : (LevelV6, KeepErrorsV6);
        if (IsKnown)
            socket.SetRawSocketOption(level, name, BitConverter.GetBytes(1));
    }

    /// <summary>Takes the oldest; true where it says that somebody's rules forbid the way.</summary>
    public static unsafe bool TakeProhibition(Socket socket)
    {
        var control = stackalloc byte[ControlBytes];
        var message = new MessageHeader { Control = control, ControlLength = ControlBytes };
        return IsKnown && ReceiveMessage(socket.SafeHandle, &message, FromErrorQueue | DontWait) >= 0 && message.ControlLength > OriginAt + 2
            && new ReadOnlySpan<byte>(control + OriginAt, 3) is [OfIcmp, 3, 9 or 10 or 13] or [OfIcmpV6, 1, 1 or 5 or 6];
    }

    [LibraryImport("libc", EntryPoint = "recvmsg")]
    private static unsafe partial nint ReceiveMessage(SafeSocketHandle socket, MessageHeader* message, int flags);

    // struct msghdr of 64-bit Linux; neither a name nor the datagram itself is asked for.
    [StructLayout(LayoutKind.Explicit, Size = 56)]
    private unsafe struct MessageHeader
    {
        [FieldOffset(32)]
        public byte* Control;

        [FieldOffset(40)]
        public nuint ControlLength;
    }
}
