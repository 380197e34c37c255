using System.Buffers;
using System.Buffers.Binary;
using Crux.Store.Wire;

namespace Crux.Store.Storage;

/// <summary>Reads and writes a keeper's log file: a header, a first record with the snapshot, one record for each fsync, and zeros.</summary>
/// <remarks>
/// Only the last record can be torn, so a bad record before a good one means damage. Zeros are on disk before a record overwrites them,
/// so a file that ends without any was cut short. After an <see cref="IOException"/> from <see cref="Save"/>, open the file again.
/// </remarks>
internal sealed class LogStore
{
    /// <summary>Magic (8), version (4), replica (8), CRC32C of these (4).</summary>
    public const int HeaderBytes = 24;

    private const uint Version = 1;

    /// <summary>From this size on, the runtime puts an array on the large object heap.</summary>
    private const int LargeBytes = 85_000;

    private readonly ILogFile _file;
    private readonly int _growthBytes;
    private long _end;
    private long _length;

    private LogStore(ILogFile file, ulong replica, int growthBytes) =>
        (_file, Replica, _growthBytes) = (file, replica, growthBytes);

    public ulong Replica { get; }

    /// <summary>The size of the first record.</summary>
    public long BaseBytes { get; private set; }

    /// <summary>The size of all later records.</summary>
    public long GrownBytes => _end - HeaderBytes - BaseBytes;

    /// <summary>The size of all snapshots and large values that it has written since it was opened.</summary>
    public long LargeWriteBytes { get; private set; }

    private static ReadOnlySpan<byte> Magic => "CRUXINFO"u8;

    /// <summary>Writes a log that is empty, or starts with a snapshot.</summary>
    public static void Create(ILogFile file, ulong replica, Snapshot? snapshot = null) =>
        new LogStore(file, replica, RecordCodec.HeadBytes).Save(
            new LogRecord { Term = snapshot?.Term ?? 0, Snapshot = snapshot ?? new Snapshot() }
        );

    /// <summary>Reads the log as one record; null if there is no file.</summary>
    /// <param name="growthBytes">The file grows by this much more than is needed.</param>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    /// <exception cref="IOException">The disk refuses, or a newer version wrote the file.</exception>
    public static (LogStore Store, LogRecord Saved)? Open(ILogFile file, int growthBytes = 256 << 10)
    {
        if (file.Read() is not { } bytes)
            return null;
        if (!HasHeader(bytes))
            throw new InvalidDataException("its header is damaged");
        if (BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(8)) is var version and not Version)
            throw new IOException(
                $"The log has format {version}, and this fulcrum reads format {Version}. Upgrade fulcrum."
            );
        var store = new LogStore(file, BinaryPrimitives.ReadUInt64LittleEndian(bytes.AsSpan(12)), growthBytes);
        return (store, store.Replay(bytes));
    }

    /// <summary>Makes sure that the file has room for this much more.</summary>
    public void Reserve(long bytes)
    {
        var needed = _end + bytes + RecordCodec.HeadBytes;
        if (needed <= _length)
            return;
        using var buffer = RentZeros((int)(needed + _growthBytes - _length), out var zeros);
        _file.Write(_length, zeros);
        _length = needed + _growthBytes;
    }

    /// <summary>Appends a record and flushes it. A record with a snapshot replaces the file.</summary>
    public void Save(LogRecord record)
    {
        var values = record.Entries.SelectMany(entry => entry.Command?.Writes ?? []).Select(write => write.Value);
        LargeWriteBytes += values.Append(record.Snapshot?.Data).Sum(it => it?.Length >= LargeBytes ? it.Length : 0L);
        if (record.Snapshot is not null)
        {
            Replace(record);
            return;
        }
        using var buffer = RentZeros(RecordCodec.SizeOf(record), out var frame);
        RecordCodec.Write(record, Salt(_end), frame);
        Reserve(frame.Length);
        _file.Write(_end, frame);
        _end += frame.Length;
    }

    /// <summary>Reads the file again, and says how it differs from what was written; null if it is intact. Here a bad last record is damage too.</summary>
    public string? FindDamage()
    {
        byte[]? bytes;
        try
        {
            bytes = _file.Read();
        }
        catch (IOException problem)
        {
            return $"it could not be read ({problem.Message.TrimEnd('.')})";
        }
        if (bytes is null || bytes.Length < _length)
            return "it was deleted or cut short";
        var end = HeaderBytes;
        while (end < _end && RecordCodec.TryRead(bytes.AsSpan(end), Salt(end), out var payload))
            end += RecordCodec.HeadBytes + payload.Length;
        return !HasHeader(bytes) ? "its header was damaged"
            : end != _end ? $"the record at byte {end} was damaged"
            : null;
    }

    // Large arrays go only in a full garbage collection, so a new one for each write would pile up.
    private static IMemoryOwner<byte> RentZeros(int bytes, out Span<byte> zeros)
    {
        var buffer = MemoryPool<byte>.Shared.Rent(bytes);
        zeros = buffer.Memory.Span[..bytes];
        zeros.Clear();
        return buffer;
    }

    private void Replace(LogRecord first)
    {
        var firstBytes = RecordCodec.SizeOf(first);
        using var buffer = RentZeros(HeaderBytes + firstBytes + RecordCodec.HeadBytes + _growthBytes, out var content);
        Magic.CopyTo(content);
        BinaryPrimitives.WriteUInt32LittleEndian(content[8..], Version);
        BinaryPrimitives.WriteUInt64LittleEndian(content[12..], Replica);
        BinaryPrimitives.WriteUInt32LittleEndian(content[20..], RecordCodec.Crc(content[..20]));
        RecordCodec.Write(first, Salt(HeaderBytes), content.Slice(HeaderBytes, firstBytes));
        _file.Replace(content);
        BaseBytes = firstBytes;
        _end = HeaderBytes + firstBytes;
        _length = content.Length;
    }

    private static bool HasHeader(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= HeaderBytes
        && bytes.StartsWith(Magic)
        && BinaryPrimitives.ReadUInt32LittleEndian(bytes[20..]) == RecordCodec.Crc(bytes[..20]);

    private ulong Salt(long offset) => Replica + (ulong)offset;

    private LogRecord Replay(byte[] bytes)
    {
        var (saved, entries) = (new LogRecord(), new List<LogEntry>());
        var (last, end) = (HeaderBytes, HeaderBytes);
        while (RecordCodec.TryRead(bytes.AsSpan(end), Salt(end), out var payload))
        {
            var record = LogRecord.Parser.ParseFrom(payload);
            (last, end) = (end, end + RecordCodec.HeadBytes + payload.Length);
            if (last == HeaderBytes)
                (saved.Snapshot, BaseBytes) = (record.Snapshot, end - last);
            (saved.Term, saved.Vote) = (record.Term, record.Vote);
            if (record.Entries.Count == 0)
                continue;
            var kept = record.Entries[0].Index - 1 - (saved.Snapshot?.Index ?? 0);
            if (kept < 0 || kept > entries.Count)
                throw new InvalidDataException($"entries are missing before byte {last}");
            entries.RemoveRange((int)kept, entries.Count - (int)kept);
            entries.AddRange(record.Entries);
        }
        CheckTail(bytes, end);
        // The last record may be only in the page cache, after a crash of the process or a failed fsync.
        if (last > HeaderBytes)
            _file.Write(last, bytes.AsSpan(last..end));
        (_end, _length) = (end, bytes.Length);
        saved.Entries.AddRange(entries);
        return saved;
    }

    private void CheckTail(byte[] bytes, int end)
    {
        if (end == HeaderBytes)
            throw new InvalidDataException("its snapshot is damaged");
        if ((long)end + RecordCodec.HeadBytes + RecordCodec.ReadLength(bytes.AsSpan(end), Salt(end)) > bytes.Length)
            throw new InvalidDataException("it was cut short");
        var used = bytes.AsSpan().LastIndexOfAnyExcept((byte)0);
        for (var offset = end + 1; offset < used; offset++)
        {
            if (RecordCodec.TryRead(bytes.AsSpan(offset), Salt(offset), out _))
                throw new InvalidDataException($"the record at byte {end} is damaged");
        }
    }
}
