using System.Buffers.Binary;
using System.Text;

namespace Crux.Client.Tests.Protocol;

/// <summary>An HTTP/2 frame (RFC 9113), for tests that send what no library does.</summary>
internal sealed record Frame(byte Type, byte Flags, int Stream, byte[] Payload)
{
    public const byte Data = 0;
    public const byte Headers = 1;
    public const byte Reset = 3;
    public const byte Settings = 4;
    public const byte Ping = 6;
    public const byte GoAway = 7;
    public const byte EndStream = 1;
    public const byte Ack = 1;
    public const byte EndHeaders = 4;

    private const int HeaderBytes = 9;

    public static byte[] Preface => "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"u8.ToArray();

    /// <summary>Encodes short headers as gRPC's C core does: literal names and values, added to the dynamic table.</summary>
    public static byte[] Literals(params (string Name, string Value)[] headers) =>
        [.. headers.SelectMany(header => (byte[])[0x40, .. Text(header.Name), .. Text(header.Value)])];

    public static byte[] Text(string text) => [(byte)text.Length, .. Encoding.ASCII.GetBytes(text)];

    public static async Task<Frame> ReadAsync(Stream from, CancellationToken cancellationToken)
    {
        var header = new byte[HeaderBytes];
        await from.ReadExactlyAsync(header, cancellationToken);
        var payload = new byte[BinaryPrimitives.ReadUInt32BigEndian(header) >> 8];
        await from.ReadExactlyAsync(payload, cancellationToken);
        return new(header[3], header[4], BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(5)), payload);
    }

    public static byte[] Number(int value) =>
        [(byte)(value >> 24), (byte)(value >> 16), (byte)(value >> 8), (byte)value];

    public byte[] ToBytes() => [.. Number(Payload.Length)[1..], Type, Flags, .. Number(Stream), .. Payload];
}
