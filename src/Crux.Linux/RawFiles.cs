using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>Reads and creates files whose paths and link targets may be any bytes, written as <see cref="RawPath"/> does.</summary>
/// <remarks>Every method throws <see cref="IOException"/> if the kernel refuses.</remarks>
public static unsafe partial class RawFiles
{
    private const string Library = "libc";
    private const int Missing = 2,
        NotDirectory = 20;
    private const int MaxPathBytes = 4096,
        Exclusive = 0x80;
    private const int NoFollow = 0x100;
    private const uint EveryRight = 0x1FF;

    /// <summary>Null if nothing is there. By default it does not follow a link at the end of the path.</summary>
    public static FileStatus? Inspect(string path, bool followLast = false)
    {
        const int WantBasics = 0x7FF,
            WantBirth = 0x800,
            MountRoot = 0x2000;
        const int AttributesField = 1,
            LinksField = 4,
            UserField = 5,
            GroupField = 6,
            ModeField = 7,
            InodeField = 4,
            DeviceField = 17,
            SizeField = 5,
            BornField = 10,
            ModifiedField = 14;
        var status = stackalloc long[32];
        var result = Statx(Libc.CurrentDirectory, path, followLast ? 0 : NoFollow, WantBasics | WantBirth, status);
        if (result < 0 && Marshal.GetLastPInvokeError() is Missing or NotDirectory)
            return null;
        Libc.Demand(result, $"inspect {path}");
        var words = (uint*)status;
        var seconds = Math.Clamp(status[ModifiedField], 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds());
        var nanoseconds = (uint)status[ModifiedField + 1];
        var modified = DateTime.UnixEpoch.AddSeconds(seconds).AddTicks(nanoseconds / TimeSpan.NanosecondsPerTick);
        return new((ushort)words[ModeField], words[UserField], words[GroupField], status[SizeField], modified)
        {
            Identity = (status[DeviceField], status[InodeField]),
            Born = (words[0] & WantBirth) == 0 ? 0 : (status[BornField] * 1_000_000_000) + (uint)status[BornField + 1],
            Links = words[LinksField],
            IsMounted = (status[AttributesField] & MountRoot) != 0,
        };
    }

    public static string ReadLink(string path)
    {
        Span<byte> target = stackalloc byte[MaxPathBytes];
        var length = Libc.Demand((int)Libc.ReadLink(path, target, target.Length), $"read the link {path}");
        return RawPath.Decode(target[..length]);
    }

    /// <summary>The names in a directory.</summary>
    public static List<string> List(string directory)
    {
        using var handle = Libc.Open(directory, Libc.ReadOnly);
        return DirectoryEntries.List(handle).ConvertAll(name => RawPath.Decode(name.AsSpan(..^1)));
    }

    /// <summary>Creates a directory unless it is there, and the missing ones above it. None of them may be a link.</summary>
    /// <param name="created">Gets each new one.</param>
    public static void CreateDirectory(string path, Action<string>? created = null)
    {
        if (Inspect(path) is { IsDirectory: true })
            return;
        CreateDirectory(Path.GetDirectoryName(path)!, created);
        Libc.Demand(MakeDirectory(path, EveryRight), $"create {path}");
        created?.Invoke(path);
    }

    /// <summary>Creates a file that only its owner can read. Nothing may be there yet.</summary>
    public static FileStream CreateFile(string path) =>
        new(Libc.Open(path, Libc.WriteOnly | Libc.Create | Exclusive), FileAccess.Write, bufferSize: 0);

    public static FileStream OpenRead(string path) =>
        new(Libc.Open(path, Libc.ReadOnly), FileAccess.Read, bufferSize: 0);

    public static void CreateLink(string path, string target) =>
        Libc.Demand(MakeLink(target, path), $"create the link {path}");

    /// <summary>Creates a named pipe that only its owner can use.</summary>
    public static void CreatePipe(string path) =>
        Libc.Demand(MakePipe(path, Libc.OwnerReadWrite), $"create the pipe {path}");

    /// <summary>The path must not be a symbolic link, which it would follow.</summary>
    public static void SetMode(string path, UnixFileMode mode) =>
        Libc.Demand(ChangeMode(path, (uint)mode), $"change the mode of {path}");

    /// <summary>Sets the time of the last change and of the last access. It does not follow a link at the end of the path.</summary>
    public static void SetTime(string path, DateTime time)
    {
        var (seconds, ticks) = Math.DivRem(Math.Max(0, (time - DateTime.UnixEpoch).Ticks), TimeSpan.TicksPerSecond);
        var nanoseconds = ticks * TimeSpan.NanosecondsPerTick;
        var times = stackalloc long[] { seconds, nanoseconds, seconds, nanoseconds };
        Libc.Demand(ChangeTimes(Libc.CurrentDirectory, path, times, NoFollow), $"set the time of {path}");
    }

    /// <summary>The extended attributes of a file, or of a symbolic link itself. None if the file system has none.</summary>
    public static List<(string Name, byte[] Value)> ReadAttributes(string path)
    {
        const int MaxBytes = 64 << 10;
        if (ListAttributes(path, [], 0) <= 0)
            return [];
        var buffer = new byte[MaxBytes];
        var names = RawPath.Decode(buffer.AsSpan(0, Length(ListAttributes(path, buffer, MaxBytes))));
        return
        [
            .. names
                .Split('\0', StringSplitOptions.RemoveEmptyEntries)
                .Select(name => (name, buffer[..Length(GetAttribute(path, name, buffer, MaxBytes))])),
        ];

        int Length(nint result) => Libc.Demand((int)result, $"read the attributes of {path}");
    }

    /// <summary>Removes what is there, unless it is a directory.</summary>
    public static void Delete(string path) => Libc.Demand(Unlink(path), $"remove {path}");

    /// <summary>Renames an entry, and replaces nothing. False if the new name is taken.</summary>
    public static bool TryMove(string from, string to)
    {
        const int WorkingDirectory = -100,
            Taken = 17;
        const uint NoReplace = 1;
        var result = Rename(WorkingDirectory, from, WorkingDirectory, to, NoReplace);
        if (result < 0 && Marshal.GetLastPInvokeError() == Taken)
            return false;
        Libc.Demand(result, $"rename {from}");
        return true;
    }

    [LibraryImport(
        Library,
        EntryPoint = "renameat2",
        SetLastError = true,
        StringMarshallingCustomType = typeof(RawPath)
    )]
    private static partial int Rename(int fromDirectory, string from, int toDirectory, string to, uint flags);

    [LibraryImport(Library, EntryPoint = "statx", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int Statx(int directory, string path, int flags, uint mask, long* status);

    [LibraryImport(Library, EntryPoint = "mkdir", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int MakeDirectory(string path, uint mode);

    [LibraryImport(Library, EntryPoint = "symlink", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int MakeLink(string target, string path);

    [LibraryImport(Library, EntryPoint = "mkfifo", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int MakePipe(string path, uint mode);

    [LibraryImport(Library, EntryPoint = "chmod", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int ChangeMode(string path, uint mode);

    [LibraryImport(
        Library,
        EntryPoint = "utimensat",
        SetLastError = true,
        StringMarshallingCustomType = typeof(RawPath)
    )]
    private static partial int ChangeTimes(int directory, string path, long* times, int flags);

    [LibraryImport(
        Library,
        EntryPoint = "llistxattr",
        SetLastError = true,
        StringMarshallingCustomType = typeof(RawPath)
    )]
    private static partial nint ListAttributes(string path, Span<byte> names, nint size);

    [LibraryImport(
        Library,
        EntryPoint = "lgetxattr",
        SetLastError = true,
        StringMarshallingCustomType = typeof(RawPath)
    )]
    private static partial nint GetAttribute(string path, string name, Span<byte> value, nint size);

    [LibraryImport(Library, EntryPoint = "unlink", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int Unlink(string path);
}
