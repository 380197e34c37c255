using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>The few calls of libc that .NET does not offer: who owns a file and whether it changed, a name or a lock for one alone, and a flush that tells when it fails.</summary>
public static partial class Posix
{
    /// <summary>EWOULDBLOCK: another has the lock.</summary>
    public const int WouldBlock = 11;

    private const int AtCurrentDirectory = -100;
    private const uint StatxBasics = 0x7FF;
    private const int StatxBytes = 256;
    private const int StatxOwnerOffset = 20;
    private const int StatxModeOffset = 28;
    private const int StatxInodeOffset = 32;
    private const int StatxSizeOffset = 40;
    private const int StatxChangedOffset = 96;
    private const int StatxWrittenOffset = 112;
    private const int ModeKind = 0xF000;
    private const int ModeSocket = 0xC000;
    private const int ModeRegular = 0x8000;
    private const int OpenCloseOnExec = 0x80000;
    private const int Interrupted = 4;
    private const int Exists = 17;
    private const int LockAloneOrFail = 2 | 4;

    /// <summary>The user that this process acts as.</summary>
    public static uint EffectiveUser => GetEffectiveUser();

    /// <summary>The user id of the owner of <paramref name="path"/>; links are followed.</summary>
    /// <exception cref="IOException">The file can't be looked at.</exception>
    public static uint OwnerOf(string path) => MemoryMarshal.Read<uint>(StatOf(path)[StatxOwnerOffset..]);

    /// <summary>Whether a socket is at <paramref name="path"/>.</summary>
    /// <exception cref="IOException">The file can't be looked at.</exception>
    public static bool IsSocket(string path) => (MemoryMarshal.Read<ushort>(StatOf(path)[StatxModeOffset..]) & ModeKind) == ModeSocket;

    /// <summary>Whether a regular file is at <paramref name="path"/>; links are followed.</summary>
    /// <exception cref="IOException">The file can't be looked at.</exception>
    public static bool IsRegularFile(string path) => (MemoryMarshal.Read<ushort>(StatOf(path)[StatxModeOffset..]) & ModeKind) == ModeRegular;

    /// <summary>Links are followed, which .NET's times and lengths don't do.</summary>
    /// <exception cref="IOException">The file can't be looked at.</exception>
    public static FileVersion VersionOf(string path)
    {
        var stat = StatOf(path);
        return new(
            MemoryMarshal.Read<ulong>(stat[StatxInodeOffset..]), MemoryMarshal.Read<long>(stat[StatxSizeOffset..]),
            MemoryMarshal.Read<UInt128>(stat[StatxChangedOffset..]), MemoryMarshal.Read<UInt128>(stat[StatxWrittenOffset..]));
    }

    /// <summary>Gives a file a second name, unless somebody has that; false where its disk knows no links.</summary>
    /// <exception cref="IOException">Something is at <paramref name="name"/> already.</exception>
    public static bool TryLink(string path, string name) =>
        Link(path, name) == 0 || (Marshal.GetLastPInvokeError() == Exists ? throw Failed($"{name} can't be made") : false);

    /// <summary>Whether nobody else has a lock on an open file; then this process has, until it closes the file, if its disk knows locks.</summary>
    public static bool TryLock(SafeFileHandle file) => Lock(file, LockAloneOrFail) == 0 || Marshal.GetLastPInvokeError() != WouldBlock;

    /// <summary>Puts what was written to an open file on disk. .NET's own way returns as if all were well where the disk refuses (seen in 10.0.12).</summary>
    /// <exception cref="IOException">The disk refuses. What was written is lost then, though a second flush would succeed.</exception>
    public static void Flush(SafeFileHandle file, string path)
    {
        while (Sync(file) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
                throw Failed($"{path} can't be flushed");
        }
    }

    /// <summary>Puts a directory's entries on disk, so that a rename in it survives a power cut.</summary>
    /// <exception cref="IOException">The directory can't be opened or flushed.</exception>
    public static void FlushDirectory(string path)
    {
        // Without O_DIRECTORY: its number is another one on Arm, where it asks for direct IO.
        using var handle = Open(path, OpenCloseOnExec);
        if (handle.IsInvalid)
            throw Failed($"Directory {path} can't be opened");
        Flush(handle, $"Directory {path}");
    }

    private static ReadOnlySpan<byte> StatOf(string path)
    {
        // struct statx is laid out alike on every processor, which struct stat is not.
        var stat = new byte[StatxBytes];
        return Statx(AtCurrentDirectory, path, 0, StatxBasics, stat) == 0 ? stat : throw Failed($"{path} can't be looked at");
    }

    private static IOException Failed(string what) => new($"{what}: {Marshal.GetLastPInvokeErrorMessage()}.");

    [LibraryImport("libc", EntryPoint = "geteuid")]
    private static partial uint GetEffectiveUser();

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Statx(int directory, string path, int flags, uint mask, Span<byte> result);

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial SafeFileHandle Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Sync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Lock(SafeFileHandle handle, int how);

    [LibraryImport("libc", EntryPoint = "link", StringMarshalling = StringMarshalling.Utf8, SetLastError = true)]
    private static partial int Link(string path, string name);
}
