using System.Globalization;
using System.Text;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>The file <c>lock</c> in a launcher's folder. The one process that may use the folder holds it, and writes its pid, start time and boot id in it.</summary>
internal static class LauncherLock
{
    private const int SignatureBytes = 80;

    /// <summary>Null if another process holds it.</summary>
    public static SafeFileHandle? TryTake(string folder)
    {
        var file = Libc.Open(PathIn(folder), Libc.ReadWrite | Libc.Create);
        if (Libc.Flock(file, Libc.LockExclusive | Libc.LockNoWait) == 0)
            return file;
        file.Dispose();
        return null;
    }

    public static void Sign(SafeFileHandle held) =>
        RandomAccess.Write(
            held,
            Encoding.ASCII.GetBytes(
                $"{Environment.ProcessId} {ProcessStat.Of(Environment.ProcessId)?.StartTicks} {ProcessStat.BootId}".PadRight(
                    SignatureBytes
                )
            ),
            0
        );

    /// <summary>The launcher that signed last, if it still runs.</summary>
    public static ProcessHandle? FindHolder(string folder)
    {
        if (!File.Exists(PathIn(folder)))
            return null;
        // File.ReadAllText would try to lock the file.
        using var file = Libc.Open(PathIn(folder), Libc.ReadOnly);
        var text = new byte[SignatureBytes];
        return
            Encoding.ASCII.GetString(text, 0, RandomAccess.Read(file, text, 0)).Split(' ')
                is [var pid, var ticks, var boot, ..]
            && boot == ProcessStat.BootId
            ? ProcessHandle.Adopt(
                int.Parse(pid, CultureInfo.InvariantCulture),
                ulong.Parse(ticks, CultureInfo.InvariantCulture)
            )
            : null;
    }

    private static string PathIn(string folder) => Path.Combine(folder, "lock");
}
