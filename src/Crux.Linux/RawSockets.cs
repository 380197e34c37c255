using System.Buffers.Binary;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>What .NET's sockets don't offer, for IPv4.</summary>
public static partial class RawSockets
{
    private const int Internet = 2,
        Stream = 1,
        AddressBytes = 16,
        SocketLevel = 1,
        ForceSendBuffer = 32,
        ForceReceiveBuffer = 33,
        MemoryInfo = 55,
        OriginalDestination = 80;

    /// <summary>A TCP socket in the network namespace of the calling thread.</summary>
    public static SafeFileHandle OpenTcp() =>
        Libc.Own(Libc.Socket(Internet, Stream | Libc.CloseOnExec, 0), "open a socket");

    /// <summary>Where a connection was going. For one that a transparent listener has accepted, .NET may answer with the listener's address.</summary>
    public static NetAddress DestinationOf(Socket connection)
    {
        Span<byte> address = stackalloc byte[AddressBytes];
        var length = AddressBytes;
        Libc.Demand(GetName(connection.SafeHandle, address, ref length), "read a socket's address");
        return Read(address);
    }

    /// <summary>Where a connection was going before the firewall translated its destination.</summary>
    /// <exception cref="SocketException">It is not tracked.</exception>
    public static NetAddress OriginalDestinationOf(Socket connection)
    {
        Span<byte> address = stackalloc byte[AddressBytes];
        connection.GetRawSocketOption((int)SocketOptionLevel.IP, OriginalDestination, address);
        return Read(address);
    }

    /// <summary>Sets the limits of both buffers, past the machine's maximum. A process without the right keeps the usual ones.</summary>
    public static void ForceBuffers(Socket socket, int bytes)
    {
        try
        {
            socket.SetRawSocketOption(SocketLevel, ForceReceiveBuffer, BitConverter.GetBytes(bytes));
            socket.SetRawSocketOption(SocketLevel, ForceSendBuffer, BitConverter.GetBytes(bytes));
        }
        catch (SocketException problem) when (problem.SocketErrorCode == SocketError.AccessDenied)
        {
            // It is root only in a user namespace.
        }
    }

    /// <summary>How many datagrams the kernel has dropped because this socket's buffer was full.</summary>
    public static uint CountDrops(Socket socket)
    {
        Span<uint> counts = stackalloc uint[9];
        socket.GetRawSocketOption(SocketLevel, MemoryInfo, MemoryMarshal.AsBytes(counts));
        return counts[^1];
    }

    private static NetAddress Read(ReadOnlySpan<byte> address) =>
        NetAddress.V4(
            BinaryPrimitives.ReadUInt32BigEndian(address[4..]),
            BinaryPrimitives.ReadUInt16BigEndian(address[2..])
        );

    [LibraryImport("libc", EntryPoint = "getsockname", SetLastError = true)]
    private static partial int GetName(SafeHandle socket, Span<byte> address, ref int length);
}
