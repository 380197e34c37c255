using System.Buffers.Binary;
using System.Net.Sockets;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Protocol;

/// <summary>Frames the messages of <c>launcher.proto</c>.</summary>
public static class Wire
{
    /// <summary>The version of the protocol and of the launcher's files. A new field does not change it.</summary>
    public const uint Version = 1;

    /// <summary>The size of the chunks in which artifacts and logs travel.</summary>
    public const int ChunkBytes = 64 * 1024;

    /// <summary>A longer request ends the connection. The longest is the router's plan for a full node.</summary>
    public const int MaxRequestBytes = 16 * 1024 * 1024;

    /// <summary>A longer reply ends the connection.</summary>
    public const int MaxReplyBytes = 32 * 1024 * 1024;

    public const string SocketName = "launcher.sock";

    /// <summary>The launcher's socket in an open folder. The path is short enough for a socket, however long the folder's is.</summary>
    public static UnixDomainSocketEndPoint EndPoint(SafeFileHandle folder, string name = SocketName) =>
        new($"{folder.ProcPath()}/{name}");

    public static byte[] Frame(IMessage message)
    {
        var frame = new byte[sizeof(int) + message.CalculateSize()];
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length - sizeof(int));
        message.WriteTo(frame.AsSpan(sizeof(int)));
        return frame;
    }

    /// <exception cref="IOException">The stream ends, or holds no such message.</exception>
    public static Request ReadRequest(Stream stream) => Read(Request.Parser, stream, MaxRequestBytes);

    /// <exception cref="IOException">The stream ends, or holds no such message.</exception>
    public static T Read<T>(MessageParser<T> parser, Stream stream, int maxBytes)
        where T : IMessage<T>
    {
        var head = new byte[sizeof(int)];
        stream.ReadExactly(head);
        var body = new byte[LengthOf(head, maxBytes)];
        stream.ReadExactly(body);
        return parser.ParseFrom(body);
    }

    /// <exception cref="IOException">The stream ends, or holds no such message.</exception>
    public static async Task<T> ReadAsync<T>(
        MessageParser<T> parser,
        Stream stream,
        int maxBytes,
        CancellationToken cancellationToken
    )
        where T : IMessage<T>
    {
        var head = new byte[sizeof(int)];
        await stream.ReadExactlyAsync(head, cancellationToken);
        var body = new byte[LengthOf(head, maxBytes)];
        await stream.ReadExactlyAsync(body, cancellationToken);
        return parser.ParseFrom(body);
    }

    private static int LengthOf(byte[] head, int max) =>
        BinaryPrimitives.ReadInt32LittleEndian(head) is >= 0 and var length && length <= max
            ? length
            : throw new IOException($"The message is longer than {max} bytes.");
}
