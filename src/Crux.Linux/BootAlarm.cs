using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>Lets a loop sleep until a time of CLOCK_BOOTTIME, a readable descriptor, or a call from another thread.</summary>
public sealed unsafe class BootAlarm : IDisposable
{
    private const int Absolute = 1;

    private readonly SafeFileHandle _timer = Libc.Own(
        Libc.TimerCreate(Libc.BootClock, Libc.CloseOnExec | Libc.NonBlocking),
        "create a timer"
    );
    private readonly SafeFileHandle _event = Libc.Own(
        Libc.EventFd(0, Libc.CloseOnExec | Libc.NonBlocking),
        "create an eventfd"
    );

    /// <summary>Ends the current or the next wait. Thread-safe.</summary>
    public void Wake() => Libc.Write(_event, BitConverter.GetBytes(1L), sizeof(long));

    /// <summary>Returns the descriptors that are readable.</summary>
    /// <param name="untilMs"><see cref="long.MaxValue"/> for no limit.</param>
    public HashSet<int> Wait(long untilMs, params IReadOnlyList<int> descriptors)
    {
        // A time of zero disarms the timer.
        var at = untilMs == long.MaxValue ? 0 : Math.Max(1, untilMs);
        var value = stackalloc long[] { 0, 0, at / 1000, at % 1000 * 1_000_000 };
        Libc.Demand(Libc.TimerSet(_timer, Absolute, value, null), "set a timer");
        var ready = Poller.Wait([_timer.Number(), _event.Number(), .. descriptors], TimeSpan.MaxValue);
        Libc.Read(_event, stackalloc byte[sizeof(long)], sizeof(long));
        return ready;
    }

    public void Dispose()
    {
        _timer.Dispose();
        _event.Dispose();
    }
}
