using System.Buffers.Binary;
using System.IO.Compression;
using Crux.Contracts;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Placement.Logs;

/// <summary>Writes and reads the blocks of the archive. <c>zstdcat</c> and <c>zstdgrep</c> read the lines of such a file, too.</summary>
internal static class BlockCodec
{
    /// <summary>A block ends with the chunk of output that passes this size.</summary>
    public const int TextBytes = 1 << 20;

    private const uint Version = 1,
        SkippableMagic = 0x184D2A5C;

    private const int PrefixBytes = 8;

    /// <summary>A header that names more is damaged.</summary>
    private const int MaxBytes = 16 << 20;

    /// <param name="header">With the owner and the offsets. It gets the rest.</param>
    /// <param name="times">One for each line.</param>
    public static byte[] Encode(BlockHeader header, ReadOnlySpan<byte> text, IEnumerable<long> times)
    {
        using var frame = new MemoryStream();
        using (
            var packer = new ZstandardStream(
                frame,
                new ZstandardCompressionOptions { AppendChecksum = true },
                leaveOpen: true
            )
        )
            packer.Write(text);
        header.Version = Version;
        header.TextBytes = text.Length;
        header.FrameBytes = (int)frame.Length;
        var before = 0L;
        foreach (var time in times)
        {
            if (time != before || header.RunLines.Count == 0)
            {
                header.RunLines.Add(0);
                header.RunSteps.Add(time - before);
            }
            header.RunLines[^1]++;
            before = time;
        }
        var prefix = new byte[PrefixBytes];
        BinaryPrimitives.WriteUInt32LittleEndian(prefix, SkippableMagic);
        BinaryPrimitives.WriteInt32LittleEndian(prefix.AsSpan(4), header.CalculateSize());
        return [.. prefix, .. header.ToByteArray(), .. frame.ToArray()];
    }

    /// <summary>The blocks between two positions. They end early at one that is cut off, damaged, or of a newer version.</summary>
    public static IEnumerable<Block> Scan(SafeFileHandle file, long from, long length)
    {
        for (var at = from; ReadBlock(file, at, length) is { } block; at = block.End)
            yield return block;
    }

    /// <summary>Unpacks a block's lines into <paramref name="text"/>, which has their size. Returns false if they are damaged.</summary>
    public static bool TryDecode(SafeFileHandle file, Block block, Span<byte> text)
    {
        var frame = GC.AllocateUninitializedArray<byte>(block.Header.FrameBytes);
        return RandomAccess.Read(file, frame, block.End - frame.Length) == frame.Length
            && ZstandardDecoder.TryDecompress(frame, text, out var written)
            && written == text.Length;
    }

    private static Block? ReadBlock(SafeFileHandle file, long at, long length)
    {
        Span<byte> prefix = stackalloc byte[PrefixBytes];
        if (at + PrefixBytes > length || RandomAccess.Read(file, prefix, at) < PrefixBytes)
            return null;
        var size = BinaryPrimitives.ReadInt32LittleEndian(prefix[4..]);
        if (BinaryPrimitives.ReadUInt32LittleEndian(prefix) != SkippableMagic || size is < 0 or > MaxBytes)
            return null;
        var bytes = new byte[size];
        if (
            RandomAccess.Read(file, bytes, at + PrefixBytes) < size
            || BlockHeader.Parser.TryParse(bytes) is not { } header
        )
            return null;
        var end = at + PrefixBytes + size + header.FrameBytes;
        return IsValid(header) && end <= length ? new(header, end) : null;
    }

    private static bool IsValid(BlockHeader header) =>
        header is { Version: Version, Owner: not null, TextBytes: > 0 and <= MaxBytes, FrameBytes: > 0 and <= MaxBytes }
        && header.RunLines.Count > 0
        && header.RunLines.Count == header.RunSteps.Count
        && header.RunLines.All(lines => lines > 0)
        && header.RunLines.Sum(lines => (long)lines) <= header.TextBytes;
}
