using System.Runtime.InteropServices;

namespace Crux.Linux;

/// <summary>The priority of the calling thread, on 64-bit Linux: sched(7).</summary>
public static partial class ThreadNice
{
    private const int Self = 0;
    private const int OneThread = 0;
    private const int OrdinaryPolicy = 0;
    private const int FifoPolicy = 1;
    private const int ResetOnForkInPolicy = 0x4000_0000;
    private const ulong ResetOnFork = 1;

    // sched_setattr(2), of which glibc has a function only since 2.41. Its older sibling would do, but systemd's RestrictRealtime refuses the flag there.
    private static readonly nint? SetAttributes = !OperatingSystem.IsLinux()
        ? null
        : RuntimeInformation.ProcessArchitecture switch
        {
            Architecture.X64 => 314,
            Architecture.Arm64 or Architecture.RiscV64 => 274,
            _ => null,
        };

    public static bool TryChange(int from, int to) =>
        SetAttributes is { } call
        && (GetPolicy(Self) & ~ResetOnForkInPolicy) == OrdinaryPolicy
        && GetNice(OneThread, Self) == from
        && Call(call, Self, new Attributes(Attributes.Bytes, OrdinaryPolicy, ResetOnFork, to), 0) == 0;

    /// <summary>Gives it the lowest real-time priority, which its children don't inherit.</summary>
    public static bool TryRunFirst() =>
        SetAttributes is { } call
        && Call(call, Self, new Attributes(Attributes.Bytes, FifoPolicy, ResetOnFork, Nice: 0, Priority: 1), 0) == 0;

    [LibraryImport("libc", EntryPoint = "sched_getscheduler")]
    private static partial int GetPolicy(int thread);

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetNice(int which, int who);

    [LibraryImport("libc", EntryPoint = "syscall")]
    private static partial nint Call(nint number, nint thread, in Attributes attributes, nint flags);

    // struct sched_attr as it was at first; the rest is for real time.
    [StructLayout(LayoutKind.Sequential)]
    private readonly record struct Attributes(
        uint Size,
        uint Policy,
        ulong Flags,
        int Nice,
        uint Priority = 0,
        ulong Runtime = 0,
        ulong Deadline = 0,
        ulong Period = 0
    )
    {
        public const uint Bytes = 48;
    }
}
