using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>Ends exclusive instances whose lease runs out. It has its own thread, takes no instance's lock and writes no file, so a slow disk can't delay it.</summary>
internal sealed class LeaseGuard(Func<IEnumerable<Instance>> instances) : IDisposable
{
    private const int KillAgainMs = 50;

    private readonly BootAlarm _alarm = new();

    /// <summary>Call it when a process has started.</summary>
    public void Wake() => _alarm.Wake();

    public void Run(CancellationToken stopping)
    {
        using var registration = stopping.Register(Wake);
        while (!stopping.IsCancellationRequested)
            _alarm.Wait(
                instances()
                    .Where(instance => instance.Spec.Exclusive)
                    .Select(Enforce)
                    .DefaultIfEmpty(long.MaxValue)
                    .Min()
            );
    }

    public void Dispose() => _alarm.Dispose();

    // Returns when to look again.
    private static long Enforce(Instance instance)
    {
        var (now, lease) = (Libc.BootMs, instance.LeaseMs);
        if (instance.Tree is not { } tree)
            return long.MaxValue;
        if (Lifecycle.MayRun(instance.Spec, lease, now))
            return lease - Lifecycle.LeaseTermMs;
        if (!tree.LeaseEnded)
        {
            tree.LeaseEnded = true;
            tree.Terminate();
        }
        if (now < lease - Lifecycle.LeaseKillMs)
            return lease - Lifecycle.LeaseKillMs;
        tree.Kill();
        return now + KillAgainMs;
    }
}
