using System.Globalization;
using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>What every write to a file changes. No program can set the change time back, unlike the modification time.</summary>
public readonly partial record struct FileStamp(long Inode, long SizeBytes, long ChangedNs)
{
    private const int WorkingDirectory = -100,
        BasicFields = 0x7ff,
        TypeMask = 0xf000,
        Regular = 0x8000;

    /// <summary>Null if the path leads to no regular file.</summary>
    public static FileStamp? Of(string path)
    {
        // struct statx is the same on all processors.
        Span<long> status = stackalloc long[32];
        return Statx(WorkingDirectory, path, 0, BasicFields, status) == 0 && ((status[3] >> 32) & TypeMask) == Regular
            ? new(status[4], status[5], (status[12] * 1_000_000_000) + (uint)status[13])
            : null;
    }

    /// <summary>The same for a name in a folder, or a full path.</summary>
    public static FileStamp? Of(string folder, string name) => Of(Path.Combine(folder, name));

    /// <summary>Reads what <see cref="ToString"/> writes; null for any other text.</summary>
    public static FileStamp? Parse(ReadOnlySpan<char> text)
    {
        Span<Range> parts = stackalloc Range[4];
        return
            text.Split(parts, ' ') == 3
            && long.TryParse(text[parts[0]], CultureInfo.InvariantCulture, out var inode)
            && long.TryParse(text[parts[1]], CultureInfo.InvariantCulture, out var size)
            && long.TryParse(text[parts[2]], CultureInfo.InvariantCulture, out var changed)
            ? new(inode, size, changed)
            : null;
    }

    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Inode} {SizeBytes} {ChangedNs}");

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(int directory, string path, int flags, int mask, Span<long> status);
}
