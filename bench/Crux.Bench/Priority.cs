using System.Globalization;
using System.Runtime.InteropServices;

namespace Crux.Bench;

/// <summary>The nice value, -20 to 19, which on Linux each thread has of its own. Only root may lower it; for others that does nothing.</summary>
internal static partial class Priority
{
    private const int OneThread = 0;
    private const int Self = 0;

    public static int OfThisThread
    {
        get => GetPriority(OneThread, Self);
        set => _ = SetPriority(OneThread, Self, value);
    }

    /// <summary>Sets it for all threads of a process; those that it starts later inherit it.</summary>
    public static void Set(int pid, int nice)
    {
        foreach (var thread in Directory.GetDirectories($"/proc/{pid}/task"))
            _ = SetPriority(OneThread, int.Parse(Path.GetFileName(thread), CultureInfo.InvariantCulture), nice);
    }

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetPriority(int which, int who);

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetPriority(int which, int who, int value);
}
