using System.Runtime.InteropServices;

namespace Crux.Listening;

/// <summary>The processor time of one thread, which .NET tells only for whole processes.</summary>
public static class ThreadTime
{
    private const int ClockThreadCpuTime = 3;

    /// <summary>What the calling thread has used so far; always zero where this is no 64-bit Linux.</summary>
    public static TimeSpan Read() => OperatingSystem.IsLinux() && Environment.Is64BitProcess && GetTime(ClockThreadCpuTime, out var used) == 0
        ? TimeSpan.FromTicks((used.Seconds * TimeSpan.TicksPerSecond) + (used.Nanoseconds / TimeSpan.NanosecondsPerTick))
        : TimeSpan.Zero;

    // No LibraryImport: that would have this assembly allow unsafe code.
    [DllImport("libc", EntryPoint = "clock_gettime")]
    private static extern int GetTime(int clock, out TimeOfClock time);

    // struct timespec of 64-bit Linux.
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct TimeOfClock(long Seconds, long Nanoseconds);
}
