using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>The calls of the C library that .NET does not offer. The constants hold on x86-64 and arm64.</summary>
public static unsafe partial class Libc
{
    public const int SigKill = 9,
        SigTerm = 15,
        SigCont = 18;
    public const int ReadOnly = 0,
        WriteOnly = 1,
        ReadWrite = 2,
        Create = 0x40,
        NonBlocking = 0x800,
        CloseOnExec = 0x80000,
        PathOnly = 0x200000;
    public const int LockShared = 1,
        LockExclusive = 2,
        LockNoWait = 4,
        Unlock = 8;
    public const int Interrupted = 4,
        TryAgain = 11;
    public const int BootClock = 7,
        CurrentDirectory = -100;
    public const uint OwnerReadWrite = 0x180;

    private const string Library = "libc";

    /// <summary>Milliseconds since the machine started, including time in suspend. All processes of a machine share this clock.</summary>
    public static long BootMs => BootNanoseconds / 1_000_000;

    public static long BootNanoseconds
    {
        get
        {
            var time = stackalloc long[2];
            Demand(ClockGetTime(BootClock, time), "read the clock");
            return (time[0] * 1_000_000_000) + time[1];
        }
    }

    /// <summary>Returns <paramref name="result"/>, or throws for a negative one.</summary>
    public static int Demand(int result, string action) =>
        result >= 0 ? result : throw new IOException($"Can't {action}: {Marshal.GetLastPInvokeErrorMessage()}.");

    public static SafeFileHandle Own(int result, string action) => new(Demand(result, action), ownsHandle: true);

    public static SafeFileHandle Open(string path, int flags) =>
        Own(OpenFile(path, flags | CloseOnExec, OwnerReadWrite), $"open {path}");

    public static int Number(this SafeHandle handle) => (int)handle.DangerousGetHandle();

    /// <summary>A path that leads to what <paramref name="handle"/> has open.</summary>
    public static string ProcPath(this SafeHandle handle) => $"/proc/self/fd/{handle.Number()}";

    /// <summary>The owner of what <paramref name="path"/> leads to.</summary>
    public static uint OwnerOf(string path) => OwnersOf(path).User;

    public static (uint User, uint Group) OwnersOf(string path)
    {
        const int WantOwners = 8 | 16,
            OwnerField = 5;
        var status = stackalloc uint[64];
        Demand(Statx(CurrentDirectory, path, 0, WantOwners, status), $"inspect {path}");
        return (status[OwnerField], status[OwnerField + 1]);
    }

    /// <summary>The file system that holds <paramref name="path"/>; null if the path can't be inspected.</summary>
    public static (uint Major, uint Minor)? DeviceOf(string path)
    {
        const int DeviceField = 34;
        var status = stackalloc uint[64];
        return Statx(CurrentDirectory, path, 0, 0, status) == 0 ? (status[DeviceField], status[DeviceField + 1]) : null;
    }

    /// <summary>The inodes of the file system that holds <paramref name="path"/>. Both are 0 if it has no limit, or can't be inspected.</summary>
    public static (ulong Total, ulong Free) InodesOf(string path)
    {
        const int TotalField = 5,
            FreeField = 7;
        var status = stackalloc ulong[32];
        return StatFileSystem(path, status) == 0 ? (status[TotalField], status[FreeField]) : default;
    }

    /// <summary>Whether the mount that holds <paramref name="path"/> refuses writes.</summary>
    public static bool IsReadOnly(string path)
    {
        const int FlagsField = 9,
            ReadOnlyFlag = 1;
        var status = stackalloc ulong[32];
        Demand(StatFileSystem(path, status), $"inspect {path}");
        return (status[FlagsField] & ReadOnlyFlag) != 0;
    }

    public static ulong InodeOf(string path)
    {
        const int WantInode = 0x100,
            InodeField = 4;
        var status = stackalloc ulong[32];
        Demand(Statx(CurrentDirectory, path, 0, WantInode, (uint*)status), $"inspect {path}");
        return status[InodeField];
    }

    /// <summary>Changes the owner, of a symbolic link itself.</summary>
    public static void GiveTo(string path, uint user, uint group) =>
        Demand(ChangeOwner(path, user, group), $"change the owner of {path}");

    public static (SafeFileHandle Reader, SafeFileHandle Writer) CreatePipe()
    {
        var ends = stackalloc int[2];
        Demand(Pipe(ends, CloseOnExec), "create a pipe");
        return (new(ends[0], ownsHandle: true), new(ends[1], ownsHandle: true));
    }

    public static (SafeFileHandle First, SafeFileHandle Second) CreateSocketPair()
    {
        const int Unix = 1,
            Stream = 1;
        var ends = stackalloc int[2];
        Demand(SocketPair(Unix, Stream | CloseOnExec, 0, ends), "create a pair of sockets");
        return (new(ends[0], ownsHandle: true), new(ends[1], ownsHandle: true));
    }

    /// <summary>Puts a directory's entries on disk, or all of its file system.</summary>
    public static void Flush(string directory, bool wholeFileSystem = false)
    {
        using var handle = Open(directory, ReadOnly);
        if (wholeFileSystem)
            Demand(SyncFileSystem(handle), $"flush {directory}");
        else
            Posix.Flush(handle, directory);
    }

    [LibraryImport(Library, EntryPoint = "if_nametoindex", StringMarshalling = StringMarshalling.Utf8)]
    public static partial int InterfaceIndex(string name);

    [LibraryImport(Library, EntryPoint = "socket", SetLastError = true)]
    public static partial int Socket(int family, int type, int protocol);

    [LibraryImport(Library, EntryPoint = "umount2", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Unmount(string target, int flags);

    [LibraryImport(Library, EntryPoint = "geteuid")]
    public static partial uint EffectiveUser();

    [LibraryImport(Library, EntryPoint = "umask")]
    public static partial uint Umask(uint mask);

    [LibraryImport(Library, EntryPoint = "setgroups", SetLastError = true)]
    public static partial int SetGroups(nuint count, uint* groups);

    /// <summary>Affects only the calling thread. Returns the previous value.</summary>
    [LibraryImport(Library, EntryPoint = "setfsuid")]
    public static partial uint SetFileUser(uint user);

    /// <summary>Affects only the calling thread. Returns the previous value.</summary>
    [LibraryImport(Library, EntryPoint = "setfsgid")]
    public static partial uint SetFileGroup(uint group);

    [LibraryImport(Library, EntryPoint = "kill", SetLastError = true)]
    public static partial int Kill(int pid, int signal);

    [LibraryImport(Library, EntryPoint = "waitpid", SetLastError = true)]
    public static partial int WaitPid(int pid, out int status, int options);

    [LibraryImport(Library, EntryPoint = "syscall", SetLastError = true)]
    public static partial int Syscall(nint number, nint first, nint second, nint third, nint fourth, nint fifth = 0);

    [LibraryImport(Library, EntryPoint = "ioctl", SetLastError = true)]
    public static partial int Ioctl(SafeFileHandle file, nuint request, void* argument);

    [LibraryImport(Library, EntryPoint = "fcntl", SetLastError = true)]
    public static partial int Fcntl(SafeFileHandle file, int command, int argument);

    [LibraryImport(Library, EntryPoint = "flock", SetLastError = true)]
    public static partial int Flock(SafeFileHandle file, int operation);

    [LibraryImport(Library, EntryPoint = "poll", SetLastError = true)]
    public static partial int Poll(long* entries, nuint count, int timeoutMs);

    [LibraryImport(Library, EntryPoint = "eventfd", SetLastError = true)]
    public static partial int EventFd(uint initial, int flags);

    [LibraryImport(Library, EntryPoint = "timerfd_create", SetLastError = true)]
    public static partial int TimerCreate(int clock, int flags);

    [LibraryImport(Library, EntryPoint = "timerfd_settime", SetLastError = true)]
    public static partial int TimerSet(SafeFileHandle timer, int flags, long* value, long* previous);

    [LibraryImport(Library, EntryPoint = "pipe2", SetLastError = true)]
    public static partial int Pipe(int* ends, int flags);

    [LibraryImport(Library, EntryPoint = "read", SetLastError = true)]
    public static partial nint Read(SafeFileHandle file, Span<byte> buffer, nint count);

    [LibraryImport(Library, EntryPoint = "write", SetLastError = true)]
    public static partial nint Write(SafeFileHandle file, ReadOnlySpan<byte> buffer, nint count);

    [LibraryImport(Library, EntryPoint = "splice", SetLastError = true)]
    public static partial nint Splice(
        SafeFileHandle from,
        nint fromOffset,
        SafeFileHandle to,
        ref long toOffset,
        nint count,
        uint flags
    );

    [LibraryImport(Library, EntryPoint = "unshare", SetLastError = true)]
    public static partial int Unshare(int flags);

    [LibraryImport(Library, EntryPoint = "setns", SetLastError = true)]
    public static partial int SetNamespace(SafeFileHandle target, int type);

    [LibraryImport(Library, EntryPoint = "mount", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Mount(string? source, string target, string? type, nuint flags, string? data);

    [LibraryImport(Library, EntryPoint = "pivot_root", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int PivotRoot(string root, string placeOfOld);

    [LibraryImport(Library, EntryPoint = "chdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int ChangeDirectory(string path);

    [LibraryImport(Library, EntryPoint = "mkfifo", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int MakeFifo(string path, uint mode);

    [LibraryImport(Library, EntryPoint = "rename", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int Rename(string from, string to);

    [LibraryImport(Library, EntryPoint = "lchown", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    public static partial int ChangeOwner(string path, uint user, uint group);

    [LibraryImport(Library, EntryPoint = "link", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    public static partial int Link(string existing, string created);

    [LibraryImport(Library, EntryPoint = "rmdir", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial int RemoveDirectory(string path);

    [LibraryImport(
        Library,
        EntryPoint = "lsetxattr",
        SetLastError = true,
        StringMarshallingCustomType = typeof(RawPath)
    )]
    public static partial int SetAttribute(string path, string name, ReadOnlySpan<byte> value, nint size, int flags);

    [LibraryImport(
        Library,
        EntryPoint = "readlink",
        SetLastError = true,
        StringMarshallingCustomType = typeof(RawPath)
    )]
    public static partial nint ReadLink(string path, Span<byte> buffer, nint size);

    [LibraryImport(Library, EntryPoint = "realpath", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    public static partial string? RealPath(string path, nint buffer = 0);

    [LibraryImport(Library, EntryPoint = "open", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int OpenFile(string path, int flags, uint mode);

    [LibraryImport(Library, EntryPoint = "socketpair", SetLastError = true)]
    private static partial int SocketPair(int family, int type, int protocol, int* ends);

    [LibraryImport(Library, EntryPoint = "statx", SetLastError = true, StringMarshallingCustomType = typeof(RawPath))]
    private static partial int Statx(int directory, string path, int flags, uint mask, uint* status);

    [LibraryImport(Library, EntryPoint = "statvfs", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatFileSystem(string path, ulong* status);

    [LibraryImport(Library, EntryPoint = "syncfs", SetLastError = true)]
    private static partial int SyncFileSystem(SafeFileHandle file);

    [LibraryImport(Library, EntryPoint = "clock_gettime", SetLastError = true)]
    private static partial int ClockGetTime(int clock, long* time);
}
