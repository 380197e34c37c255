using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Calls on the entries of an open directory. A name is its bytes and a final zero, so it need not be UTF-8. None follows a link.</summary>
public static unsafe partial class DirectoryEntries
{
    public const int Missing = 2,
        Exists = 17,
        IsDirectory = 21,
        NotEmpty = 39;

    private const string Library = "libc";
    private const int NoFollow = 0x100,
        RemoveDirectory = 0x200,
        EmptyPath = 0x1000,
        NoAutomount = 0x800;
    private const int BufferBytes = 32 << 10,
        LengthAt = 16,
        NameAt = 19;

    private static readonly bool IsArm = RuntimeInformation.ProcessArchitecture == Architecture.Arm64;
    private static readonly int ReadEntries = IsArm ? 61 : 217;

    // O_DIRECTORY and O_NOFOLLOW.
    private static readonly int OnlyDirectory = IsArm ? 0xC000 : 0x3_0000;

    /// <summary>Null if it is no directory, or can't be opened.</summary>
    public static SafeFileHandle? Open(SafeFileHandle directory, ReadOnlySpan<byte> name) =>
        OpenAt(directory, name, OnlyDirectory | Libc.CloseOnExec) is >= 0 and var number
            ? new(number, ownsHandle: true)
            : null;

    /// <summary>The names in a directory that was just opened, without "." and "..".</summary>
    public static List<byte[]> List(SafeFileHandle directory)
    {
        List<byte[]> names = [];
        var buffer = stackalloc byte[BufferBytes];
        for (int count; (count = Libc.Syscall(ReadEntries, directory.Number(), (nint)buffer, BufferBytes, 0)) > 0; )
        {
            for (var entry = buffer; entry < buffer + count; entry += *(ushort*)(entry + LengthAt))
            {
                var name = MemoryMarshal.CreateReadOnlySpanFromNullTerminated(entry + NameAt);
                if (!name.SequenceEqual("."u8) && !name.SequenceEqual(".."u8))
                    names.Add([.. name, 0]);
            }
        }
        return names;
    }

    /// <summary>Removes a file, a link or an empty directory. Returns the error number, or 0.</summary>
    public static int Remove(SafeFileHandle directory, ReadOnlySpan<byte> name)
    {
        var error = UnlinkAt(directory, name, 0) == 0 ? 0 : Marshal.GetLastPInvokeError();
        return error != IsDirectory ? error
            : UnlinkAt(directory, name, RemoveDirectory) == 0 ? 0
            : Marshal.GetLastPInvokeError();
    }

    /// <summary>Null if it is gone. An empty name stands for the directory itself.</summary>
    public static EntryStatus? Inspect(SafeFileHandle directory, ReadOnlySpan<byte> name)
    {
        const int WantBasics = 0x7FF,
            LinksField = 4,
            ModeField = 7,
            InodeField = 4,
            BlocksField = 6,
            ChangedField = 12,
            WrittenField = 14,
            DeviceField = 17;
        const int TypeMask = 0xF000,
            DirectoryType = 0x4000,
            BlockBytes = 512;
        var status = stackalloc ulong[32];
        if (Statx(directory, name, NoFollow | EmptyPath | NoAutomount, WantBasics, status) != 0)
            return null;
        var fields = (uint*)status;
        return new(
            status[DeviceField],
            status[InodeField],
            (fields[ModeField] & TypeMask) == DirectoryType,
            fields[LinksField],
            (long)status[BlocksField] * BlockBytes
        )
        {
            WrittenUnixMs = UnixMsOf(status + WrittenField),
            ChangedUnixMs = UnixMsOf(status + ChangedField),
        };

        // Seconds, and then nanoseconds.
        static long UnixMsOf(ulong* time) => ((long)time[0] * 1_000) + ((uint)time[1] / 1_000_000);
    }

    /// <summary>Gives the owner all rights. It follows a link, so root must not call it.</summary>
    public static void AllowOwner(SafeFileHandle directory, ReadOnlySpan<byte> name) =>
        _ = ChangeModeAt(directory, name, 0x1C0, 0);

    [LibraryImport(Library, EntryPoint = "openat", SetLastError = true)]
    private static partial int OpenAt(SafeFileHandle directory, ReadOnlySpan<byte> name, int flags);

    [LibraryImport(Library, EntryPoint = "unlinkat", SetLastError = true)]
    private static partial int UnlinkAt(SafeFileHandle directory, ReadOnlySpan<byte> name, int flags);

    [LibraryImport(Library, EntryPoint = "fchmodat", SetLastError = true)]
    private static partial int ChangeModeAt(SafeFileHandle directory, ReadOnlySpan<byte> name, uint mode, int flags);

    [LibraryImport(Library, EntryPoint = "statx", SetLastError = true)]
    private static partial int Statx(
        SafeFileHandle directory,
        ReadOnlySpan<byte> name,
        int flags,
        uint mask,
        ulong* status
    );
}
