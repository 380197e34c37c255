using System.Formats.Tar;
using Crux.Linux;

namespace Crux.Launcher.Containers;

/// <summary>Reads the entries of a layer. It takes names and extended attributes from the headers itself, because they are bytes.</summary>
internal static class LayerReader
{
    private const string AttributePrefix = "SCHILY.xattr.";
    private const byte PaxType = (byte)'x',
        LongNameType = (byte)'L',
        LongLinkType = (byte)'K';

    /// <summary>One of each type can come before an entry's own header.</summary>
    private const int MaxExtensions = 3;

    /// <param name="tar">Seekable and writable. It is unchanged whenever an entry is returned.</param>
    /// <exception cref="InvalidDataException">The archive is malformed.</exception>
    public static IEnumerable<LayerEntry> Read(Stream tar)
    {
        for (var next = 0L; next < tar.Length; )
        {
            var (block, extensions) = ReadHeaders(tar, next);
            var pax = extensions.Find(it => it.Type == PaxType) ?? new(PaxType, next, []);
            var records = PaxRecords.Parse(pax.Data);
            // TarReader would take the map of its holes for its content.
            if (records.Exists(record => record.Key.StartsWith("GNU.sparse.", StringComparison.Ordinal)))
                throw new InvalidDataException("A layer has a sparse file. Make the archive again, without --sparse.");
            if (ReadEntry(tar, next, pax, records) is not { } header)
                yield break;
            next = tar.Position;
            var name = NameIn("path", LongNameType) ?? TarBlock.NameOf(block);
            var target = NameIn("linkpath", LongLinkType) ?? TarBlock.LinkNameOf(block);
            var attributes = records
                .Where(record => record.Key.StartsWith(AttributePrefix, StringComparison.Ordinal))
                .Select(record => (record.Key[AttributePrefix.Length..], pax.Data[record.Value]));
            yield return new(header, name, target, [.. attributes]);

            string? NameIn(string key, byte type)
            {
                var bytes = records
                    .Where(record => record.Key == key)
                    .Select(record => pax.Data[record.Value])
                    .LastOrDefault();
                if (bytes?.Contains((byte)0) is true)
                    throw new InvalidDataException("A path in a layer has a NUL character.");
                if (bytes is { Length: > 0 })
                    return RawPath.Decode(bytes);
                return extensions.Find(it => it.Type == type) is { } extension ? TarBlock.TextOf(extension.Data) : null;
            }
        }
    }

    // Returns the entry's own header, and those that come before it.
    private static (byte[] Block, List<Extension> Extensions) ReadHeaders(Stream tar, long start)
    {
        var block = new byte[TarBlock.Bytes];
        List<Extension> extensions = [];
        for (
            tar.Position = start;
            extensions.Count <= MaxExtensions;
            tar.Position += TarBlock.PaddingAfter(extensions[^1].Data.Length)
        )
        {
            tar.ReadExactly(block);
            if (TarBlock.TypeOf(block) is not (PaxType or LongNameType or LongLinkType))
                return (block, extensions);
            extensions.Add(new(TarBlock.TypeOf(block), tar.Position, new byte[TarBlock.ExtensionLengthOf(block)]));
            tar.ReadExactly(extensions[^1].Data);
        }
        throw new InvalidDataException("An entry of a layer has too many headers.");
    }

    // Leaves the stream at the next entry.
    private static TarEntry? ReadEntry(Stream tar, long start, Extension pax, List<(string Key, Range Value)> records)
    {
        // TarReader takes a line feed in a value for the end of its record, so it gets a header without.
        var masked = pax.Data.ToArray();
        records.ForEach(record => masked.AsSpan(record.Value).Replace((byte)'\n', (byte)'_'));
        var isMasked = !masked.AsSpan().SequenceEqual(pax.Data);
        if (isMasked)
            Write(tar, pax.Position, masked);
        tar.Position = start;
        using var reader = new TarReader(tar, leaveOpen: true);
        var entry = reader.GetNextEntry();
        var end = tar.Position;
        if (isMasked)
            Write(tar, pax.Position, pax.Data);
        tar.Position = end;
        return entry;
    }

    private static void Write(Stream tar, long position, byte[] bytes)
    {
        tar.Position = position;
        tar.Write(bytes);
    }

    /// <summary>What a header says about the entry that follows it.</summary>
    /// <param name="Position">Where its data lies in the archive.</param>
    private sealed record Extension(byte Type, long Position, byte[] Data);
}
