using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Makes device files.</summary>
public static unsafe partial class DeviceFile
{
    private const uint KindMask = 0xF000,
        Character = 0x2000,
        Block = 0x6000;
    private const int EmptyPath = 0x1000,
        WantKind = 1,
        ModeField = 7,
        MajorField = 32;

    // The C library has no function for it before glibc 2.33.
    private static readonly int MakeNodeAt = RuntimeInformation.ProcessArchitecture == Architecture.Arm64 ? 33 : 259;

    /// <summary>Makes a file for the same device that only its owner may use. Returns false if the source is no device.</summary>
    public static bool TryCopy(SafeFileHandle source, string path)
    {
        var status = stackalloc uint[64];
        Libc.Demand(Statx(source, "", EmptyPath, WantKind, status), "inspect a device");
        var (kind, major, minor) = (status[ModeField] & KindMask, status[MajorField], status[MajorField + 1]);
        if (kind is not (Character or Block))
            return false;
        Create(path, kind, major, minor);
        return true;
    }

    /// <summary>Makes a file for a character device that only its owner may use.</summary>
    public static void CreateCharacter(string path, uint major, uint minor) => Create(path, Character, major, minor);

    private static void Create(string path, uint kind, uint major, uint minor)
    {
        var device = (minor & 0xFF) | (major << 8) | ((minor & ~0xFFu) << 12);
        fixed (byte* name = RawPath.Encode(path + '\0'))
            Libc.Demand(
                Libc.Syscall(
                    MakeNodeAt,
                    Libc.CurrentDirectory,
                    (nint)name,
                    (nint)(kind | Libc.OwnerReadWrite),
                    (nint)device
                ),
                "make a device file"
            );
    }

    [LibraryImport("libc", EntryPoint = "statx", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Statx(SafeFileHandle directory, string path, int flags, uint mask, uint* status);
}
