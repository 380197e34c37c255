using System.Buffers.Binary;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Crux.Ingress.Policies;

namespace Crux.Ingress.Tcp;

/// <summary>HAProxy's PROXY protocol, versions 1 and 2: a header at the start of a connection that names its two real ends.</summary>
internal static class ProxyProtocol
{
    private const int MaxLineBytes = 107,
        HeadBytes = 16;
    private const byte Local = 0x20,
        Proxied = 0x21,
        Tcp4 = 0x11,
        Tcp6 = 0x21;

    /// <summary>Stands for a client that a header does not name. The load balancer's own address might be an allowed one.</summary>
    private static readonly IPEndPoint Unknown = new(IPAddress.Any, 0);

    private static ReadOnlySpan<byte> Signature => "\r\n\r\n\0\r\nQUIT\n"u8;

    /// <summary>Reads a header, and no byte more. The destination is null if it names none.</summary>
    /// <exception cref="IOException">The connection does not begin with one.</exception>
    public static async Task<(IPEndPoint Source, IPEndPoint? Destination)> ReadAsync(
        Stream stream,
        CancellationToken cancellationToken
    )
    {
        // The shortest header, "PROXY UNKNOWN" and its line end, has one byte less than the head of version 2.
        var head = new byte[MaxLineBytes];
        var length = HeadBytes - 1;
        await stream.ReadExactlyAsync(head.AsMemory(0, length), cancellationToken);
        if (head.AsSpan().StartsWith(Signature))
        {
            await stream.ReadExactlyAsync(head.AsMemory(length, 1), cancellationToken);
            var rest = new byte[BinaryPrimitives.ReadUInt16BigEndian(head.AsSpan(HeadBytes - 2))];
            await stream.ReadExactlyAsync(rest, cancellationToken);
            return ReadBinary(command: head[Signature.Length], family: head[Signature.Length + 1], rest);
        }
        if (!head.AsSpan().StartsWith("PROXY "u8))
            throw Malformed();
        while (head[length - 1] != '\n' && length < MaxLineBytes)
            await stream.ReadExactlyAsync(head.AsMemory(length++, 1), cancellationToken);
        var line = Encoding.Latin1.GetString(head, 0, length);
        return line.EndsWith("\r\n", StringComparison.Ordinal) ? ReadText(line[..^2]) : throw Malformed();
    }

    public static byte[] Write(int version, IPEndPoint source, IPEndPoint destination)
    {
        var isV4 = IsV4(source.Address) && IsV4(destination.Address);
        var from = (isV4 ? source.Address : source.Address.MapToIPv6()).GetAddressBytes();
        var to = (isV4 ? destination.Address : destination.Address.MapToIPv6()).GetAddressBytes();
        if (version == 1)
            return Encoding.ASCII.GetBytes(
                $"PROXY {(isV4 ? "TCP4" : "TCP6")} {new IPAddress(from)} {new IPAddress(to)} {source.Port} {destination.Port}\r\n"
            );
        byte[] ends = [.. from, .. to, .. BytesOf(source.Port), .. BytesOf(destination.Port)];
        return [.. Signature, Proxied, isV4 ? Tcp4 : Tcp6, .. BytesOf(ends.Length), .. ends];
    }

    private static bool IsV4(IPAddress address) => address.AddressFamily == AddressFamily.InterNetwork;

    private static byte[] BytesOf(int number) => [(byte)(number >> 8), (byte)number];

    private static IOException Malformed() => new("The connection does not begin with a header of the PROXY protocol.");

    private static (IPEndPoint, IPEndPoint?) ReadBinary(byte command, byte family, byte[] rest)
    {
        if (command is not (Local or Proxied))
            throw Malformed();
        if (command == Local || family is not (Tcp4 or Tcp6))
            return (Unknown, null);
        var size = family == Tcp4 ? 4 : 16;
        return rest.Length >= (2 * size) + 4 ? (EndAt(0), EndAt(1)) : throw Malformed();

        IPEndPoint EndAt(int place) =>
            new(
                AddressRanges.Unmapped(new IPAddress(rest.AsSpan(place * size, size))),
                BinaryPrimitives.ReadUInt16BigEndian(rest.AsSpan((2 * size) + (2 * place)))
            );
    }

    private static (IPEndPoint, IPEndPoint?) ReadText(string line) =>
        line.Split(' ') switch
        {
            [_, "UNKNOWN", ..] => (Unknown, null),
            [_, "TCP4" or "TCP6", var from, var to, var fromPort, var toPort] => (
                EndOf(from, fromPort),
                EndOf(to, toPort)
            ),
            _ => throw Malformed(),
        };

    private static IPEndPoint EndOf(string address, string port) =>
        IPAddress.TryParse(address, out var parsed)
        && ushort.TryParse(port, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new(AddressRanges.Unmapped(parsed), number)
            : throw Malformed();
}
