using System.Collections.Concurrent;
using System.Globalization;
using Crux.Plumbing;
using Microsoft.Win32.SafeHandles;

namespace Crux.Placement.Logs;

/// <summary>The files of the archive, and what is known of them without opening one.</summary>
/// <remarks>One writer; readers on any thread. A file's time of change is that of its newest line.</remarks>
internal sealed class ArchiveStore(string folder)
{
    private const UnixFileMode Private = DurableFile.OwnerOnly | UnixFileMode.UserExecute;

    private readonly ConcurrentDictionary<string, KeptOutput> _outputs = [];
    private readonly Lock _checking = new();

    public string Folder => folder;

    public IEnumerable<KeptFile> Files => _outputs.SelectMany(it => it.Value.Files);

    /// <summary>Reads the first header of each file. A file without one was cut off by a power loss, or is of a newer version.</summary>
    public void Load()
    {
        var paths = Directory.Exists(folder)
            ? Directory.EnumerateFiles(folder, "*.zst", new EnumerationOptions { RecurseSubdirectories = true })
            : [];
        foreach (var own in paths.Select(TryDescribe).OfType<KeptFile>().GroupBy(it => it.Owner.Id))
            _outputs[own.Key] = new([.. own.OrderBy(it => it.Number)], Next: null);
    }

    /// <summary>Null if nothing of the instance is kept.</summary>
    public KeptOutput? Find(string id)
    {
        if (_outputs.GetValueOrDefault(id) is not { Next: null })
            return _outputs.GetValueOrDefault(id);
        lock (_checking)
            return _outputs.GetValueOrDefault(id) is { Next: null } found
                ? _outputs[id] = FindEnd(found)
                : _outputs.GetValueOrDefault(id);
    }

    /// <summary>The block is on disk when this returns, because the launcher may then drop its own copy.</summary>
    public void Append(BlockHeader header, ReadOnlySpan<byte> text, IReadOnlyList<long> times)
    {
        var id = header.Owner.Id;
        var files = Find(id)?.Files ?? [];
        var newest = times.Max() is > 0 and var known ? known : DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        var isNew = files is not [.., var last] || LogRetention.IsFull(last, header.Owner.Limits, newest);
        var file = isNew
            ? new(
                header.Owner,
                files.Count == 0 ? 1 : files[^1].Number + 1,
                times[0] > 0 ? times[0] : newest,
                newest,
                0
            )
            : files[^1];
        var block = BlockCodec.Encode(header, text, times);
        var lastUnixMs = Math.Max(file.LastUnixMs, newest);
        Directory.CreateDirectory(folder, Private);
        Directory.CreateDirectory(Path.GetDirectoryName(PathOf(file))!, Private);
        using (
            var stream = new FileStream(
                PathOf(file),
                FileMode.OpenOrCreate,
                FileAccess.Write,
                FileShare.ReadWrite,
                bufferSize: 0
            )
        )
        {
            // What follows the last whole block is from a write that failed.
            stream.SetLength(file.Bytes);
            stream.Position = file.Bytes;
            stream.Write(block);
            File.SetLastWriteTimeUtc(
                stream.SafeFileHandle,
                DateTimeOffset.FromUnixTimeMilliseconds(lastUnixMs).UtcDateTime
            );
            DurableFile.Flush(stream, PathOf(file));
        }
        var grown = file with { LastUnixMs = lastUnixMs, Bytes = file.Bytes + block.Length };
        _outputs[id] = new([.. files.SkipLast(isNew ? 0 : 1), grown], header.Next);
    }

    public void Remove(KeptFile file)
    {
        File.Delete(PathOf(file));
        lock (_checking)
        {
            var before = _outputs[file.Owner.Id];
            if (before.Files.Where(it => it.Number != file.Number).ToList() is [_, ..] rest)
                _outputs[file.Owner.Id] = before with { Files = rest };
            else
                _outputs.TryRemove(file.Owner.Id, out _);
        }
    }

    /// <summary>Null if it has been removed meanwhile.</summary>
    public SafeFileHandle? Open(KeptFile file)
    {
        try
        {
            return File.OpenHandle(PathOf(file), share: FileShare.ReadWrite);
        }
        catch (Exception problem) when (problem is FileNotFoundException or DirectoryNotFoundException)
        {
            return null;
        }
    }

    private string PathOf(KeptFile file) => Path.Combine(folder, file.Service, $"{file.Owner.Id}.{file.Number}.zst");

    // One file that can't be read must not cost the others.
    private KeptFile? TryDescribe(string path)
    {
        try
        {
            return Describe(path);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private KeptFile? Describe(string path)
    {
        var number = Path.GetExtension(Path.GetFileNameWithoutExtension(path)).TrimStart('.');
        using var handle = File.OpenHandle(path, share: FileShare.ReadWrite);
        var length = RandomAccess.GetLength(handle);
        if (
            BlockCodec.Scan(handle, 0, length).FirstOrDefault() is not { } first
            || !int.TryParse(number, CultureInfo.InvariantCulture, out var place)
        )
            return null;
        var changed = new DateTimeOffset(File.GetLastWriteTimeUtc(handle)).ToUnixTimeMilliseconds();
        var file = new KeptFile(first.Header.Owner, place, first.RunTimes.First(), changed, length);
        // A copy under another name is not the archive's to read or to remove.
        return PathOf(file) == path ? file : null;
    }

    // A power loss may have left the last block without its lines. The launcher still has those.
    private KeptOutput FindEnd(KeptOutput output)
    {
        var file = output.Files[^1];
        using var handle = Open(file);
        List<Block> blocks = handle is null ? [] : [.. BlockCodec.Scan(handle, 0, file.Bytes)];
        if (blocks is not [.., var last])
            return new([.. output.Files.SkipLast(1), file with { Bytes = 0 }], 0);
        var isWhole = BlockCodec.TryDecode(handle!, last, new byte[last.Header.TextBytes]);
        var bytes = isWhole ? last.End : blocks.SkipLast(1).LastOrDefault()?.End ?? 0;
        return new(
            [.. output.Files.SkipLast(1), file with { Bytes = bytes }],
            isWhole ? last.Header.Next : last.Header.Start
        );
    }
}
