using System.Buffers.Binary;
using System.Numerics;
using Google.Protobuf;

namespace Crux.Store.Storage;

/// <summary>Frames a record: its length, a CRC32C of the length and a salt, a CRC32C of the payload, and the payload. Numbers are little-endian.</summary>
internal static class RecordCodec
{
    public const int HeadBytes = 12;

    /// <param name="salt">Ties the record to its file and position, so that a copy inside a value is not taken for a record.</param>
    public static byte[] Frame(IMessage message, ulong salt)
    {
        var frame = new byte[SizeOf(message)];
        Write(message, salt, frame);
        return frame;
    }

    public static int SizeOf(IMessage message) => HeadBytes + message.CalculateSize();

    /// <param name="frame">Of the length that <see cref="SizeOf"/> gives.</param>
    public static void Write(IMessage message, ulong salt, Span<byte> frame)
    {
        var length = frame.Length - HeadBytes;
        message.WriteTo(frame[HeadBytes..]);
        BinaryPrimitives.WriteInt32LittleEndian(frame, length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], HeadCrc(length, salt));
        BinaryPrimitives.WriteUInt32LittleEndian(frame[8..], Crc(frame[HeadBytes..]));
    }

    /// <summary>The payload length that an intact head states; 0 if there is no such head.</summary>
    public static int ReadLength(ReadOnlySpan<byte> bytes, ulong salt) =>
        bytes.Length >= HeadBytes
        && BinaryPrimitives.ReadInt32LittleEndian(bytes) is > 0 and var length
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes[4..]) == HeadCrc(length, salt)
            ? length
            : 0;

    public static bool TryRead(ReadOnlySpan<byte> bytes, ulong salt, out ReadOnlySpan<byte> payload)
    {
        var length = ReadLength(bytes, salt);
        payload = length > 0 && length <= bytes.Length - HeadBytes ? bytes.Slice(HeadBytes, length) : [];
        return !payload.IsEmpty && BinaryPrimitives.ReadUInt32LittleEndian(bytes[8..]) == Crc(payload);
    }

    public static uint Crc(ReadOnlySpan<byte> bytes)
    {
        var crc = uint.MaxValue;
        for (; bytes.Length >= sizeof(ulong); bytes = bytes[sizeof(ulong)..])
            crc = BitOperations.Crc32C(crc, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
        foreach (var value in bytes)
            crc = BitOperations.Crc32C(crc, value);
        return ~crc;
    }

    private static uint HeadCrc(int length, ulong salt) =>
        ~BitOperations.Crc32C(BitOperations.Crc32C(uint.MaxValue, salt), (uint)length);
}
