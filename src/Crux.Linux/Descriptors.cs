using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>Passes sockets to another process over a Unix socket, attached to one byte. See unix(7).</summary>
public static unsafe partial class Descriptors
{
    /// <summary>In one message.</summary>
    public const int Max = 64;

    private const int HeadBytes = 16,
        SocketLevel = 1,
        Rights = 1;
    private const int NoSignal = 0x4000,
        CloseOnExec = 0x4000_0000,
        ControlTruncated = 8;

    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(10);

    /// <summary>The caller keeps its own copies, which must stay open until this returns.</summary>
    public static void Send(Socket channel, params IReadOnlyList<SafeHandle> handles)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(handles.Count, Max);
        var length = HeadBytes + (handles.Count * sizeof(int));
        // struct cmsghdr, and the numbers.
        int[] control = [length, 0, SocketLevel, Rights, .. handles.Select(handle => handle.Number()), 0];
        Transfer(channel, SelectMode.SelectWrite, control, (length + 7) & ~7);
    }

    /// <exception cref="IOException">None arrives in time, or this process has too many open files.</exception>
    public static List<SafeSocketHandle> Receive(Socket channel)
    {
        var control = new int[(HeadBytes / sizeof(int)) + Max];
        var flags = Transfer(channel, SelectMode.SelectRead, control, control.Length * sizeof(int));
        var numbers = control.Take(control[0] / sizeof(int)).Skip(HeadBytes / sizeof(int));
        var handles = numbers.Select(number => new SafeSocketHandle(number, ownsHandle: true)).ToList();
        if ((flags & ControlTruncated) == 0)
            return handles;
        handles.ForEach(handle => handle.Dispose());
        throw new IOException("This process has too many open files.");
    }

    // Returns the flags of the message.
    private static int Transfer(Socket channel, SelectMode mode, int[] control, int controlBytes)
    {
        if (!channel.Poll(Limit, mode))
            throw new IOException("The other process does not answer.");
        byte carrier = 0;
        var vector = stackalloc nint[] { (nint)(&carrier), 1 };
        fixed (int* data = control)
        {
            // struct msghdr.
            var message = stackalloc nint[] { 0, 0, (nint)vector, 1, (nint)data, controlBytes, 0 };
            var count =
                mode == SelectMode.SelectRead
                    ? ReceiveMessage(channel.SafeHandle, message, CloseOnExec)
                    : SendMessage(channel.SafeHandle, message, NoSignal);
            return Libc.Demand((int)count, "pass sockets") == 1
                ? (int)message[6]
                : throw new IOException("The other process has gone.");
        }
    }

    [LibraryImport("libc", EntryPoint = "sendmsg", SetLastError = true)]
    private static partial nint SendMessage(SafeHandle socket, nint* message, int flags);

    [LibraryImport("libc", EntryPoint = "recvmsg", SetLastError = true)]
    private static partial nint ReceiveMessage(SafeHandle socket, nint* message, int flags);
}
