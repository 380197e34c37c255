using System.Runtime.InteropServices;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>When the bytes of an <see cref="OutputLog"/> arrived.</summary>
/// <remarks>Not thread-safe. The file <c>times1.N</c> (format 1) belongs to segment N, and holds pairs of offset and Unix milliseconds, 8 bytes each.</remarks>
internal sealed class OutputTimes(string folder)
{
    private const int MarkBytes = 16;

    /// <summary>After so many marks in a segment, marks are at least <see cref="SparseBytes"/> apart. That caps a file at 2 MiB.</summary>
    private const int MaxDenseMarks = 65_536,
        SparseBytes = 64;

    private Mark _last;

    /// <summary>Notes that the output from <paramref name="offset"/> on arrives now.</summary>
    public void Add(long offset, long unixMs)
    {
        var segment = offset / OutputLog.SegmentBytes;
        using var file = Libc.Open(PathOf(segment), Libc.WriteOnly | Libc.Create);
        var count = RandomAccess.GetLength(file) / MarkBytes;
        if (count > 0 && (unixMs == _last.UnixMs || offset - _last.Offset < (count < MaxDenseMarks ? 1 : SparseBytes)))
            return;
        _last = new(offset, unixMs);
        RandomAccess.Write(file, MemoryMarshal.AsBytes([_last]), count * MarkBytes);
    }

    public void Remove(long segment) => File.Delete(PathOf(segment));

    /// <summary>The offset of the first output at or after a time; <paramref name="end"/> if there is none.</summary>
    public long Find(long unixMs, long start, long end) =>
        Read(start, end)
            .Where(mark => mark.UnixMs >= unixMs)
            .Select(mark => Math.Clamp(mark.Offset, start, end))
            .FirstOrDefault(end);

    /// <summary>When each line of <paramref name="data"/> began; 0 if that is unknown.</summary>
    public List<long> OfLines(ReadOnlySpan<byte> data, long offset)
    {
        var times = new List<long>();
        var marks = data.IsEmpty ? [] : Read(offset, offset + data.Length).ToList();
        for (
            var (at, next) = (0, 0);
            at < data.Length;
            at += data[at..].IndexOf((byte)'\n') is >= 0 and var length ? length + 1 : data.Length
        )
        {
            while (next < marks.Count && marks[next].Offset <= offset + at)
                next++;
            times.Add(next == 0 ? 0 : marks[next - 1].UnixMs);
        }
        return times;
    }

    private static Mark[] Read(SafeFileHandle file, long first, long count)
    {
        var marks = new Mark[Math.Max(0, count)];
        RandomAccess.Read(file, MemoryMarshal.AsBytes(marks.AsSpan()), first * MarkBytes);
        return marks;
    }

    private static long CountUpTo(SafeFileHandle file, long offset)
    {
        var (low, high) = (0L, RandomAccess.GetLength(file) / MarkBytes);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = Read(file, middle, 1)[0].Offset <= offset ? (middle + 1, high) : (low, middle);
        }
        return low;
    }

    // The marks that cover the bytes from start to end.
    private IEnumerable<Mark> Read(long start, long end)
    {
        for (var segment = start / OutputLog.SegmentBytes; segment <= end / OutputLog.SegmentBytes; segment++)
        {
            if (!File.Exists(PathOf(segment)))
                continue;
            using var file = Libc.Open(PathOf(segment), Libc.ReadOnly);
            var first = Math.Max(0, CountUpTo(file, start) - 1);
            foreach (var mark in Read(file, first, CountUpTo(file, end) - first))
                yield return mark;
        }
    }

    private string PathOf(long segment) => Path.Combine(folder, $"times1.{segment}");

    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Mark(long Offset, long UnixMs);
}
