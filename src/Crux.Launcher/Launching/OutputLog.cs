using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Google.Protobuf;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>The output of one instance: a named pipe, and the newest segments of what came through it.</summary>
/// <remarks>
/// Not thread-safe. The instance holds the pipe open for reading too, so it gets no SIGPIPE while the launcher is away, and the pipe keeps what it writes.
/// Segment <c>log.N</c> holds the bytes from offset N times <see cref="SegmentBytes"/>.
/// </remarks>
internal sealed class OutputLog
{
    public const int SegmentBytes = 4 << 20;

    /// <summary>The most that one <see cref="Pump"/> moves by default. A faster writer waits.</summary>
    public const int BatchBytes = 256 << 10;

    public const int PipeBytes = 1 << 20;

    /// <summary>So much before the last output is masked with it, so that no secret is cut in two.</summary>
    private const int MaskedBeforeBytes = 64 << 10;

    private const int SetPipeSize = 1031,
        SpliceNoWait = 2;

    private readonly string _folder;
    private readonly OutputTimes _times;
    private readonly OutputBacklog _backlog;
    private readonly LogLimits? _limits;
    private long _end;
    private long _firstSegment;
    private long _archived = long.MaxValue;
    private long _confirmed;
    private long _droppedBytes;

    public OutputLog(string folder, InstanceSpec spec, OutputBacklog backlog)
    {
        _backlog = backlog;
        _limits = spec.Logs;
        Secrets = new(folder, spec);
        (_folder, _times) = (folder, new OutputTimes(folder));
        var newest = Directory
            .GetFiles(folder, "log.*")
            .Select(path =>
                long.TryParse(Path.GetExtension(path).AsSpan(1), CultureInfo.InvariantCulture, out var number)
                    ? number
                    : -1
            )
            .DefaultIfEmpty(-1)
            .Max();
        _end = newest < 0 ? 0 : (newest * SegmentBytes) + new FileInfo(SegmentPath(newest)).Length;
        _firstSegment = Math.Max(0, ((_end - 1) / SegmentBytes) - 1);
        // An earlier launcher has held these for the daemon.
        while (_firstSegment > 0 && File.Exists(SegmentPath(_firstSegment - 1)))
            _archived = --_firstSegment * SegmentBytes;
        // An earlier launcher may have been killed between a write and its scan.
        ScanFrom(_end - PipeBytes);
    }

    public OutputSecrets Secrets { get; }

    /// <summary>Whether the daemon has said that it needs none of the output any more.</summary>
    public bool IsArchived => _confirmed >= _end;

    /// <summary>The launcher's end of the pipe; null while it is closed.</summary>
    public SafeFileHandle? Pipe { get; private set; }

    private string PipePath => Path.Combine(_folder, "output");

    private long Start => _firstSegment * SegmentBytes;

    /// <summary>Opens the pipe, and creates it if needed.</summary>
    /// <param name="owner">The instance's uid, so that it can open <c>/dev/stdout</c>; null if it runs as this user.</param>
    public void Open(uint? owner)
    {
        if (Pipe is not null)
            return;
        if (!Path.Exists(PipePath))
            Libc.Demand(Libc.MakeFifo(PipePath, Libc.OwnerReadWrite), $"create {PipePath}");
        if (owner is { } user)
            Libc.Demand(Libc.ChangeOwner(PipePath, user, user), $"change the owner of {PipePath}");
        Pipe = Libc.Open(PipePath, Libc.ReadWrite | Libc.NonBlocking);
        // Large pipes count against a quota of ordinary users, and beyond it all their new pipes are tiny.
        Libc.Fcntl(Pipe, SetPipeSize, owner is null ? PipeBytes / 8 : PipeBytes);
    }

    /// <summary>A blocking end of the open pipe, for a new process. Its output begins on a line of its own.</summary>
    public SafeFileHandle OpenWriter()
    {
        TryAddLines("");
        return Libc.Open(PipePath, Libc.ReadWrite);
    }

    /// <summary>The same for a process whose output is thrown away. The log says so once.</summary>
    public SafeFileHandle OpenNowhere()
    {
        if (_end == 0)
            TryAddLines(OutputMarks.Off + "\n");
        return Libc.Open("/dev/null", Libc.ReadWrite);
    }

    /// <summary>Moves waiting output into the segments.</summary>
    /// <remarks>Output that the disk refuses is dropped, so that the instance never blocks on it. A line says so once there is room.</remarks>
    public void Pump(int maxBytes = BatchBytes)
    {
        NoteDropped();
        for (var left = maxBytes; Pipe is not null && left > 0; )
        {
            int moved;
            try
            {
                // Nothing is stored before the note, or the gap would be marked at the wrong place.
                moved = _droppedBytes > 0 ? Drop(Pipe) : Store(Pipe, left);
            }
            catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
            {
                moved = Drop(Pipe);
            }
            if (moved <= 0)
                return;
            left -= moved;
        }
    }

    /// <summary>The next chunk. It ends at a line end unless it holds none or reaches the end of the output.</summary>
    public LogChunk Read(LogCall call)
    {
        if (call.HasArchived)
        {
            _archived = call.Archived;
            _confirmed = call.Archived;
            RemoveOld();
        }
        var offset = call.Offset < 0 ? FindTail(call.TailLines) : Math.Clamp(call.Offset, Start, _end);
        if (call is { Offset: < 0, SinceUnixMs: > 0 })
            offset = _times.Find(call.SinceUnixMs, offset, _end);
        var data = ReadAt(offset, Wire.ChunkBytes).AsSpan();
        if (offset + data.Length < _end && data.LastIndexOf((byte)'\n') is >= 0 and var last)
            data = data[..(last + 1)];
        return new()
        {
            Data = ByteString.CopyFrom(data),
            Next = offset + data.Length,
            End = _end,
            LineUnixMs = { _times.OfLines(data, offset) },
            InsideLine = IsInsideLine(offset),
            AfterRemoved = offset == Start && offset > 0,
            Idle = Pipe is null,
            DroppedBytes = _droppedBytes,
            Secrets = { Secrets.Printed },
        };
    }

    /// <summary>The end of the output as text of at most <paramref name="maxBytes"/> bytes of UTF-8, without secrets.</summary>
    public string Last(int maxBytes)
    {
        var printed = ReadAt(Math.Max(Start, _end - maxBytes - MaskedBeforeBytes), int.MaxValue);
        var text = Secrets.Mask.Apply(Encoding.UTF8.GetString(printed));
        text = text[Math.Max(0, text.Length - maxBytes)..];
        // Each invalid byte has become three.
        while (Encoding.UTF8.GetByteCount(text) - maxBytes is > 0 and var excess)
            text = text[((excess + 2) / 3)..];
        return text is [var first, ..] && char.IsLowSurrogate(first) ? text[1..] : text;
    }

    /// <summary>Closes the pipe. The log stays readable.</summary>
    public void Close()
    {
        Secrets.Save();
        Pipe?.Dispose();
        Pipe = null;
    }

    // With splice, no byte is in the launcher's memory when it is killed.
    private int Store(SafeFileHandle pipe, int maxBytes)
    {
        if (Poller.Wait([pipe.Number()], TimeSpan.Zero).Count == 0)
            return 0;
        return Append(
            (file, offset) =>
            {
                var moved = (int)
                    Libc.Splice(
                        pipe,
                        0,
                        file,
                        ref offset,
                        (nint)Math.Min(maxBytes, SegmentBytes - offset),
                        SpliceNoWait
                    );
                return moved < 0 && Marshal.GetLastPInvokeError() is Libc.TryAgain or Libc.Interrupted
                    ? 0
                    : Libc.Demand(moved, "write the log");
            }
        );
    }

    private int Append(Func<SafeFileHandle, long, int> write)
    {
        var (segment, offset) = Math.DivRem(_end, SegmentBytes);
        _times.Add(_end, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
        using var file = Libc.Open(SegmentPath(segment), Libc.WriteOnly | Libc.Create);
        var written = write(file, offset);
        _end += written;
        ScanFrom(_end - written);
        // Only after the write: a full disk must not cost the older output too.
        if (offset == 0 && written > 0)
            RemoveOld();
        return written;
    }

    // A secret may have begun before the offset.
    private void ScanFrom(long offset)
    {
        if (Secrets.LongestBytes > 0)
            Secrets.Scan(ReadAt(Math.Max(Start, offset - Secrets.LongestBytes), int.MaxValue));
    }

    private void RemoveOld()
    {
        var count = ((_end - 1) / SegmentBytes) + 1;
        var unarchived = count - Math.Max(_firstSegment, _archived / SegmentBytes);
        var first = count - _backlog.Grant(_folder, unarchived, _limits);
        for (; _firstSegment < first; _firstSegment++)
        {
            _times.Remove(_firstSegment);
            File.Delete(SegmentPath(_firstSegment));
        }
    }

    private int Drop(SafeFileHandle pipe)
    {
        var dropped = (int)Libc.Read(pipe, new byte[Wire.ChunkBytes], Wire.ChunkBytes);
        _droppedBytes += Math.Max(0, dropped);
        return dropped;
    }

    private void NoteDropped()
    {
        if (_droppedBytes > 0 && TryAddLines(OutputMarks.Dropped(_droppedBytes) + "\n"))
            _droppedBytes = 0;
    }

    // Ends an unfinished line first.
    private bool TryAddLines(string text)
    {
        try
        {
            for (var rest = Encoding.UTF8.GetBytes(IsInsideLine(_end) ? "\n" + text : text); rest.Length > 0; )
            {
                var part = rest[..(int)Math.Min(rest.Length, SegmentBytes - (_end % SegmentBytes))];
                rest = rest[part.Length..];
                Append(
                    (file, offset) =>
                    {
                        RandomAccess.Write(file, part, offset);
                        return part.Length;
                    }
                );
            }
            return true;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private bool IsInsideLine(long offset) => offset > Start && ReadAt(offset - 1, 1)[0] != '\n';

    private long FindTail(int lines)
    {
        if (lines <= 0)
            return _end;
        // The last byte belongs to the last line, whether or not it is a line end.
        for (var end = _end - 1; end > Start; )
        {
            var from = Math.Max(Start, end - Wire.ChunkBytes);
            var data = ReadAt(from, (int)(end - from));
            for (var i = data.Length - 1; i >= 0; i--)
            {
                if (data[i] == '\n' && --lines == 0)
                    return from + i + 1;
            }
            end = from;
        }
        return Start;
    }

    // Bytes that a power loss took from a segment read as zeros.
    private byte[] ReadAt(long offset, int maxBytes)
    {
        var data = new byte[Math.Min(maxBytes, _end - offset)];
        for (var done = 0; done < data.Length; )
        {
            var (segment, inner) = Math.DivRem(offset + done, SegmentBytes);
            var count = (int)Math.Min(data.Length - done, SegmentBytes - inner);
            if (File.Exists(SegmentPath(segment)))
            {
                using var file = Libc.Open(SegmentPath(segment), Libc.ReadOnly);
                RandomAccess.Read(file, data.AsSpan(done, count), inner);
            }
            done += count;
        }
        return data;
    }

    private string SegmentPath(long number) => Path.Combine(_folder, $"log.{number}");
}
