using System.Buffers.Binary;
using Crux.Launcher.Protocol;

namespace Crux.Launcher.Routing;

/// <summary>Applies <see cref="HttpKeepAlive"/> to IPv4 packets with TCP. It does no IO.</summary>
internal sealed class ResponseEditor
{
    /// <summary>With more, all are forgotten, and the next request of each connection is found again.</summary>
    private const int MaxConnections = 100_000;

    private const int SmallestHeadBytes = 20,
        LengthAt = 2,
        SourceAt = 12,
        DestinationAt = 16,
        Tcp = 6;
    private const int DestinationPortAt = 2,
        SequenceAt = 4,
        AcknowledgedAt = 8,
        OffsetAt = 12,
        ChecksumAt = 16;

    // The sequence number at which the response to each connection's last request begins.
    private readonly Dictionary<(NetAddress Client, NetAddress Server), uint> _responses = [];

    /// <summary>Takes a packet of either direction. Returns whether it has changed it.</summary>
    public bool TryEdit(Span<byte> packet)
    {
        var segment = SegmentOf(packet);
        if (segment.IsEmpty)
            return false;
        var source = EndOf(packet[SourceAt..], segment);
        var destination = EndOf(packet[DestinationAt..], segment[DestinationPortAt..]);
        var data = segment[HeadBytesOf(segment)..];
        if (HttpKeepAlive.IsRequest(data))
        {
            if (_responses.Count >= MaxConnections)
                _responses.Clear();
            _responses[(source, destination)] = BinaryPrimitives.ReadUInt32BigEndian(segment[AcknowledgedAt..]);
            return false;
        }
        // Anywhere else, text that looks like a response is part of a body, and must not change.
        var isResponse =
            _responses.TryGetValue((destination, source), out var start)
            && start == BinaryPrimitives.ReadUInt32BigEndian(segment[SequenceAt..]);
        if (!isResponse || !HttpKeepAlive.TryEnd(data))
            return false;
        segment.Slice(ChecksumAt, 2).Clear();
        var sum = Sum(packet[SourceAt..SmallestHeadBytes]) + Tcp + segment.Length + Sum(segment);
        // In one's complement, the carries are added back.
        BinaryPrimitives.WriteUInt16BigEndian(segment[ChecksumAt..], (ushort)~((sum - 1) % ushort.MaxValue + 1));
        return true;
    }

    // Empty unless the packet is whole, and has both headers.
    private static Span<byte> SegmentOf(Span<byte> packet)
    {
        if (
            packet.Length < SmallestHeadBytes
            || BinaryPrimitives.ReadUInt16BigEndian(packet[LengthAt..]) != packet.Length
        )
            return [];
        var segment = packet[Math.Min((packet[0] & 15) * 4, packet.Length)..];
        return segment.Length >= SmallestHeadBytes && segment.Length >= HeadBytesOf(segment) ? segment : [];
    }

    private static int HeadBytesOf(ReadOnlySpan<byte> segment) => (segment[OffsetAt] >> 4) * 4;

    private static NetAddress EndOf(ReadOnlySpan<byte> address, ReadOnlySpan<byte> port) =>
        NetAddress.V4(BinaryPrimitives.ReadUInt32BigEndian(address), BinaryPrimitives.ReadUInt16BigEndian(port));

    // Of its 16-bit words.
    private static long Sum(ReadOnlySpan<byte> bytes)
    {
        var sum = 0L;
        for (var i = 0; i < bytes.Length; i++)
            sum += i % 2 == 0 ? bytes[i] << 8 : bytes[i];
        return sum;
    }
}
