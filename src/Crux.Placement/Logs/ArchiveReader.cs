using System.Buffers;
using Crux.Picket;

namespace Crux.Placement.Logs;

/// <summary>Reads one instance's part of the archive, and can go on with what was added meanwhile.</summary>
/// <remarks>It leaves out whole blocks that the query can't want. The caller filters their lines.</remarks>
internal sealed class ArchiveReader(ArchiveStore store, string id, LogQuery query)
{
    private const string Damaged = "a part of its archived output is damaged, and is left out.";

    private (int Number, long Position) _cursor;

    /// <summary>The launcher's offset at which the output goes on; null if the archive has nothing.</summary>
    public long? Next { get; private set; }

    /// <summary>Each chunk's bytes are valid only until the next one is read.</summary>
    public IEnumerable<OutputChunk> Read()
    {
        if (store.Find(id) is { } first)
            _cursor = FindStart(first.Files);
        while (store.Find(id) is { } output)
        {
            var isDone = output.Next == Next;
            Next = output.Next;
            if (isDone)
                yield break;
            foreach (var chunk in output.Files.Where(it => it.Number >= _cursor.Number).SelectMany(Read))
                yield return chunk;
            _cursor = (output.Files[^1].Number, output.Files[^1].Bytes);
        }
    }

    /// <summary>From the end backwards, until there are enough lines or the offset is reached.</summary>
    private (int, long) FindStart(IReadOnlyList<KeptFile> files)
    {
        var countsLines = query is { TailLines: < int.MaxValue, Pattern: "", UntilUnixMs: 0 };
        var lines = 0L;
        foreach (var file in countsLines || query.From is not null ? files.Reverse() : [])
        {
            using var handle = store.Open(file);
            foreach (var block in handle is null ? [] : BlockCodec.Scan(handle, 0, file.Bytes).Reverse())
            {
                if (query.From is { } from ? block.Header.Next <= from : lines >= query.TailLines)
                    return (file.Number, block.End);
                lines += block.Lines;
            }
        }
        return default;
    }

    private IEnumerable<OutputChunk> Read(KeptFile file)
    {
        using var handle = query.Overlaps(file.FirstUnixMs, file.LastUnixMs) ? store.Open(file) : null;
        if (handle is null)
            yield break;
        var position = file.Number == _cursor.Number ? _cursor.Position : 0;
        foreach (var block in BlockCodec.Scan(handle, position, file.Bytes))
        {
            position = block.End;
            if (
                query is not { SinceUnixMs: 0, UntilUnixMs: 0 }
                && !query.Overlaps(block.RunTimes.Min(), block.RunTimes.Max())
            )
                continue;
            var buffer = ArrayPool<byte>.Shared.Rent(block.Header.TextBytes);
            var text = buffer.AsMemory(0, block.Header.TextBytes);
            yield return BlockCodec.TryDecode(handle, block, text.Span) ? ChunkOf(block, text) : Warning();
            ArrayPool<byte>.Shared.Return(buffer);
        }
        if (position < file.Bytes)
            yield return Warning();
    }

    private static OutputChunk Warning() => new(default, [], IsCaughtUp: false) { Warning = Damaged };

    private OutputChunk ChunkOf(Block block, Memory<byte> text)
    {
        var (header, times) = (block.Header, block.ListLineTimes());
        // Where a mark has moved the bytes, the whole block is repeated, so that nothing is lost.
        var skipped =
            query.From > header.Start && query.From < header.Next && header.Next - header.Start == text.Length
                ? (int)(query.From.Value - header.Start)
                : 0;
        var firstLine = Math.Min(times.Length, text.Span[..skipped].Count((byte)'\n'));
        return new(text[skipped..], firstLine == 0 ? times : times[firstLine..], IsCaughtUp: false)
        {
            Next = header.Next,
            Secrets = header.Secrets,
        };
    }
}
