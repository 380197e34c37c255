using System.Buffers.Binary;
using System.Security.Cryptography;
using Google.Protobuf;
using static Crux.Pastiche.PasticheLimits;

namespace Crux.Pastiche.Cache;

/// <summary>The size of a file and the SHA-256 of each of its pieces. A table from another node is proved only by the checksum of the whole file.</summary>
/// <remarks>Format 1: version (1 byte), size (8, big-endian), the hashes, and the SHA-256 of all that, which is the table's id.</remarks>
internal sealed class PieceTable
{
    public const int MaxBytes = HeadBytes + (((int)(MaxFileBytes / PieceBytes) + 1) * HashBytes);

    private const byte Version = 1;
    private const int HeadBytes = 9,
        HashBytes = SHA256.HashSizeInBytes;

    private PieceTable(byte[] raw) =>
        (Raw, SizeBytes, Id) = (
            raw,
            BinaryPrimitives.ReadInt64BigEndian(raw.AsSpan(1)),
            ByteString.CopyFrom(raw.AsSpan(^HashBytes))
        );

    public ReadOnlyMemory<byte> Raw { get; }

    public long SizeBytes { get; }

    public ByteString Id { get; }

    public int Count => CountOf(SizeBytes);

    public static long OffsetOf(int piece) => (long)piece * PieceBytes;

    public static PieceTable Create(long sizeBytes, ReadOnlySpan<byte> hashes)
    {
        var raw = new byte[HeadBytes + hashes.Length + HashBytes];
        raw[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(raw.AsSpan(1), sizeBytes);
        hashes.CopyTo(raw.AsSpan(HeadBytes));
        SHA256.HashData(raw.AsSpan(..^HashBytes), raw.AsSpan(^HashBytes));
        return new PieceTable(raw);
    }

    /// <summary>Null if the bytes are not an intact table.</summary>
    public static PieceTable? Read(byte[] raw) =>
        raw is [Version, ..] and { Length: >= HeadBytes + HashBytes }
        && new PieceTable(raw) is { SizeBytes: >= 0 and <= MaxFileBytes } table
        && raw.Length == HeadBytes + ((table.Count + 1) * HashBytes)
        && table.Id.Span.SequenceEqual(SHA256.HashData(raw.AsSpan(..^HashBytes)))
            ? table
            : null;

    public int LengthOf(int piece) => (int)Math.Min(PieceBytes, SizeBytes - OffsetOf(piece));

    public bool Matches(int piece, ReadOnlySpan<byte> bytes) =>
        Raw.Span.Slice(HeadBytes + (piece * HashBytes), HashBytes).SequenceEqual(SHA256.HashData(bytes));

    public static int CountOf(long sizeBytes) => (int)((sizeBytes + PieceBytes - 1) / PieceBytes);
}
