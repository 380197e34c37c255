using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>A socket to the kernel. It belongs to the network namespace of the thread that opens it.</summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class Netlink(int protocol) : IDisposable
{
    public const int Routing = 0,
        SocketDiagnostics = 4,
        Netfilter = 12;

    private const int Family = 16,
        Raw = 3,
        Error = 2,
        Done = 3,
        MaxReplyBytes = 32 << 10;

    private readonly SafeFileHandle _socket = Libc.Own(
        Libc.Socket(Family, Raw | Libc.CloseOnExec, protocol),
        "open a netlink socket"
    );
    private readonly byte[] _buffer = new byte[MaxReplyBytes];

    /// <summary>Sends a request, and passes each reply without its head to <paramref name="take"/>. Returns the error number, or 0.</summary>
    public int TryAsk(NetlinkMessage request, Action<ReadOnlySpan<byte>>? take = null) =>
        Exchange(request.ToArray(), take);

    /// <summary>Sends a change of nftables, which takes them only in a transaction.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public void Commit(NetlinkMessage change, string action)
    {
        const ushort Begin = 16,
            End = 17;
        Demand(Exchange([.. Bracket(Begin), .. change.ToArray(), .. Bracket(End)], take: null), action);

        static byte[] Bracket(ushort type) => new NetlinkMessage(type, 0, [0, 0, 0, 10]).ToArray(wantsAnswer: false);
    }

    /// <summary>Sends a request that has no answer.</summary>
    public void Tell(NetlinkMessage request) => Write(request.ToArray(wantsAnswer: false));

    /// <summary>Waits for what the kernel sends by itself, and passes it to <paramref name="take"/>. What it could not deliver is skipped.</summary>
    public void Listen(TimeSpan limit, Action<ReadOnlySpan<byte>> take)
    {
        if (Poller.Wait([_socket.Number()], limit).Count > 0 && Read() is > 0 and var count)
            Unpack(_buffer.AsSpan(0, count), take);
    }

    /// <exception cref="IOException">The kernel refuses.</exception>
    public void Ask(NetlinkMessage request, string action, Action<ReadOnlySpan<byte>>? take = null) =>
        Demand(TryAsk(request, take), action);

    /// <exception cref="IOException"><paramref name="error"/> is not 0.</exception>
    public static void Demand(int error, string action)
    {
        if (error != 0)
            throw new IOException($"Can't {action}: {Marshal.GetPInvokeErrorMessage(error)}.");
    }

    public void Dispose() => _socket.Dispose();

    // Returns the error number if the answer ends here.
    private static int? Unpack(ReadOnlySpan<byte> rest, Action<ReadOnlySpan<byte>>? take)
    {
        while (rest.Length >= NetlinkMessage.HeadBytes)
        {
            var length = BitConverter.ToInt32(rest);
            var body = rest[NetlinkMessage.HeadBytes..length];
            if (BitConverter.ToUInt16(rest[sizeof(int)..]) is Error or Done)
                return -BitConverter.ToInt32(body);
            take?.Invoke(body);
            rest = rest[Math.Min(NetlinkMessage.Align(length), rest.Length)..];
        }
        return null;
    }

    private int Exchange(byte[] request, Action<ReadOnlySpan<byte>>? take)
    {
        Write(request);
        while (true)
        {
            var count = Read();
            if (count < 0 && Marshal.GetLastPInvokeError() == Libc.Interrupted)
                continue;
            if (Unpack(_buffer.AsSpan(0, Libc.Demand(count, "read from netlink")), take) is { } error)
                return error;
        }
    }

    private void Write(byte[] bytes) => Libc.Demand((int)Libc.Write(_socket, bytes, bytes.Length), "write to netlink");

    private int Read() => (int)Libc.Read(_socket, _buffer, _buffer.Length);
}
