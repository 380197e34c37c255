namespace Crux.Node.Flock;

/// <summary>
/// Linux's clock since boot. Unlike the one that .NET reads it goes on while the machine is suspended or its virtual machine saved: who
/// wakes must know at once that its lease ran out meanwhile.
/// </summary>
/// <remarks>Timers are the system's, which stand still in a suspended machine: what was due fires late after it wakes, and finds the right time.</remarks>
internal sealed class BootTime : TimeProvider
{
    private BootTime()
    {
    }

    /// <summary>The clock that everything in this process shares; where the kernel has none since boot, .NET's own.</summary>
    public static MonotonicClock Clock { get; } = new(KernelClock.TryRead(KernelClock.SinceBoot, out _) ? new BootTime() : System);

    public override long TimestampFrequency => KernelClock.NanosecondsPerSecond;

    public override long GetTimestamp() =>
        KernelClock.TryRead(KernelClock.SinceBoot, out var now) ? now : throw new InvalidOperationException("The kernel's clock since boot was there, and is no more.");
}
