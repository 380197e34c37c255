using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using Crux.Contracts.Files;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Pastiche.S3.Storage;

/// <summary>A page of the index: the records whose bucket and key have the same first 12 bits of their hash, compressed together.</summary>
/// <remarks>Format 1: version (1 byte), the size of the <see cref="ObjectPage"/> (4, big-endian), and that message in Brotli.</remarks>
internal static class PageCodec
{
    public const string Prefix = "crux/s3/v2/pages/";

    /// <summary>Before compression. A full index has 10 KiB in a page, so only keys that were chosen to collide reach this.</summary>
    public const int MaxBytes = 256 << 10;

    private const byte Version = 1;
    private const int HeadBytes = 5,
        Digits = 3,
        Quality = 2,
        WindowBits = 16;

    public static string KeyOf(string bucket, string key) =>
        Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{bucket}/{key}")))[..Digits];

    /// <summary>Null for an empty page, which is not stored.</summary>
    public static byte[]? Write(ObjectPage page)
    {
        if (page.Objects.Count == 0)
            return null;
        var plain = page.ToByteArray();
        if (plain.Length > MaxBytes)
            throw new S3Exception(
                403,
                "QuotaExceeded",
                "The index has no room for this key. Use another key, or less metadata."
            );
        var packed = new byte[HeadBytes + BrotliEncoder.GetMaxCompressedLength(plain.Length)];
        packed[0] = Version;
        BinaryPrimitives.WriteInt32BigEndian(packed.AsSpan(1), plain.Length);
        return BrotliEncoder.TryCompress(plain, packed.AsSpan(HeadBytes), out var length, Quality, WindowBits)
            ? packed[..(HeadBytes + length)]
            : throw new InvalidOperationException("Brotli exceeded its own bound.");
    }

    /// <param name="value">Null if the page is not stored.</param>
    /// <exception cref="GroupInfoException">It can't be read. Taking it for empty would have its objects' files deleted.</exception>
    public static ObjectPage Read(string key, ReadOnlyMemory<byte>? value) =>
        value is not { } stored
            ? new()
            : TryRead(stored.Span)
                ?? throw new GroupInfoException(
                    InfoFault.Refused,
                    $"The S3 index at {key} is damaged, or a newer release wrote it. Upgrade this node, or restore that key."
                );

    private static ObjectPage? TryRead(ReadOnlySpan<byte> packed)
    {
        if (
            packed is not [Version, _, _, _, _, ..]
            || BinaryPrimitives.ReadInt32BigEndian(packed[1..]) is not (> 0 and <= MaxBytes and var size)
        )
            return null;
        var plain = new byte[size];
        if (!BrotliDecoder.TryDecompress(packed[HeadBytes..], plain, out var length) || length != size)
            return null;
        var page = Records.TryParse(ObjectPage.Parser, plain);
        return
            page?.Objects.All(it => it.Record is not null && Checksum.TryParse(it.Record.Checksum, out _, out _))
            == true
            ? page
            : null;
    }
}
