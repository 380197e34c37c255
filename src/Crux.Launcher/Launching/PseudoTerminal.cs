using Crux.Contracts.Instances;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Creates and sizes pseudo-terminals. See ioctl_tty(2).</summary>
internal static unsafe class PseudoTerminal
{
    // Without it, a terminal that the launcher opens would become the launcher's own.
    private const int NotControlling = 0x100;
    private const nuint SetSize = 0x5414,
        GetNumber = 0x8004_5430,
        SetLock = 0x4004_5431;

    /// <summary>Returns the master, and the path of the other end.</summary>
    public static (SafeFileHandle Master, string Path) Create()
    {
        var master = Open("/dev/ptmx");
        try
        {
            int unlocked = 0,
                number = 0;
            Libc.Demand(
                Libc.Ioctl(master, SetLock, &unlocked) | Libc.Ioctl(master, GetNumber, &number),
                "create a terminal"
            );
            return (master, $"/dev/pts/{number}");
        }
        catch
        {
            master.Dispose();
            throw;
        }
    }

    public static SafeFileHandle Open(string path) => Libc.Open(path, Libc.ReadWrite | NotControlling);

    /// <summary>The kernel tells the processes in the foreground with SIGWINCH.</summary>
    public static void Resize(SafeFileHandle master, TerminalSpec size)
    {
        var window = stackalloc ushort[]
        {
            ushort.CreateSaturating(size.Rows),
            ushort.CreateSaturating(size.Columns),
            0,
            0,
        };
        Libc.Demand(Libc.Ioctl(master, SetSize, window), "resize the terminal");
    }
}
