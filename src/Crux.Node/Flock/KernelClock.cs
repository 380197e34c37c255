using System.Runtime.InteropServices;

namespace Crux.Node.Flock;

/// <summary>The clocks of 64-bit Linux that .NET does not read: clock_gettime(2).</summary>
internal static partial class KernelClock
{
    /// <summary>The processor time of the calling thread.</summary>
    public const int OfThread = 3;

    /// <summary>Time since boot, suspension included.</summary>
    public const int SinceBoot = 7;

    public const long NanosecondsPerSecond = 1_000_000_000;

    /// <summary>False where there is no such clock.</summary>
    public static bool TryRead(int clock, out long nanoseconds)
    {
        nanoseconds = 0;
        if (!OperatingSystem.IsLinux() || !Environment.Is64BitProcess || GetTime(clock, out var read) != 0)
            return false;
        nanoseconds = (read.Seconds * NanosecondsPerSecond) + read.Nanoseconds;
        return true;
    }

    // It never waits, and is asked for every datagram.
    [LibraryImport("libc", EntryPoint = "clock_gettime"), SuppressGCTransition]
    private static partial int GetTime(int clock, out TimeOfClock time);

    // struct timespec.
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeOfClock(long Seconds, long Nanoseconds);
}
