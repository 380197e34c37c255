using Crux.Linux;

namespace Crux.Daemon.Memory;

/// <summary>Gives free memory back to the kernel. The runtime does so only in collections, and an idle process has almost none.</summary>
internal sealed class TrimDriver : IDisposable
{
    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(5);

    private readonly TrimSchedule _schedule = new();
    private readonly Lock _gate = new();
    private readonly Timer _timer;

    public TrimDriver() => _timer = new Timer(_ => Look(), null, LookPeriod, LookPeriod);

    public void Dispose() => _timer.Dispose();

    private void Look()
    {
        lock (_gate)
        {
            if (!_schedule.IsDue(GC.GetTotalAllocatedBytes(), GC.GetTotalMemory(forceFullCollection: false)))
                return;
        }
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
        try
        {
            _ = ProcessSyscalls.TrimHeap(0);
        }
        catch (EntryPointNotFoundException)
        {
            // Only glibc has it.
        }
    }
}
