using System.Buffers;
using System.IO.Hashing;
using Crux.Contracts.Files;

namespace Crux.Pastiche.Cache;

/// <summary>
/// The XXH128 of each piece of a copy, taken from the same bytes that had the file's SHA-256. A read uses them to notice a damaged disk,
/// at a tenth of the cost of the piece table. They never leave the node, because they prove nothing about what another node sends.
/// </summary>
/// <remarks>Format 1: version (1 byte), the file's SHA-256, and the hashes. Damage to them only makes a read verify the whole copy.</remarks>
internal sealed class PieceChecks(byte[] raw)
{
    private const byte Version = 1;
    private const int HeadBytes = 33,
        HashBytes = 16;

    public ReadOnlySpan<byte> Raw => raw;

    /// <summary>Adds the hash of the next piece.</summary>
    public static void Append(ArrayBufferWriter<byte> hashes, ReadOnlySpan<byte> piece) =>
        hashes.Advance(XxHash128.Hash(piece, hashes.GetSpan(HashBytes)));

    public static PieceChecks Create(Checksum sum, ReadOnlySpan<byte> hashes) =>
        new([Version, .. Convert.FromHexString(sum.Hex), .. hashes]);

    /// <summary>Null if the bytes are not the checks of this file.</summary>
    public static PieceChecks? Read(byte[] raw, CachedFile file) =>
        raw.Length == HeadBytes + (PieceTable.CountOf(file.SizeBytes) * HashBytes)
        && raw.AsSpan().StartsWith(Create(file.Sum, []).Raw)
            ? new(raw)
            : null;

    public bool Matches(int piece, ReadOnlySpan<byte> bytes)
    {
        Span<byte> hash = stackalloc byte[HashBytes];
        XxHash128.Hash(bytes, hash);
        return hash.SequenceEqual(raw.AsSpan(HeadBytes + (piece * HashBytes), HashBytes));
    }
}
