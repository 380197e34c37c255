using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>The output file of a launcher that a node starts. The launcher inherits a lock on it, which shows that it exists before it has run any code.</summary>
public static class LauncherLog
{
    public static string PathIn(string folder) => Path.Combine(folder, "launcher.log");

    /// <summary>Creates and locks a new file, and keeps the previous one.</summary>
    public static SafeFileHandle Create(string folder)
    {
        var path = PathIn(folder);
        if (File.Exists(path))
            File.Move(path, path + ".old", overwrite: true);
        var log = Libc.Open(path, Libc.WriteOnly | Libc.Create);
        Libc.Flock(log, Libc.LockShared);
        return log;
    }

    /// <summary>Whether the launcher that writes to it is starting or running.</summary>
    public static bool IsInUse(string folder)
    {
        if (!File.Exists(PathIn(folder)))
            return false;
        using var log = Libc.Open(PathIn(folder), Libc.ReadOnly);
        var isLocked = Libc.Flock(log, Libc.LockExclusive | Libc.LockNoWait) != 0;
        // Closing is not enough while a child that another thread starts holds a copy of the descriptor.
        Libc.Flock(log, Libc.Unlock);
        return isLocked;
    }
}
