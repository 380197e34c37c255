using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>The programs that the launcher runs on volumes. They have their instance's uid, but are not a part of it.</summary>
/// <remarks>Thread-safe.</remarks>
public sealed class VolumePrograms
{
    private readonly Lock _gate = new();
    private readonly HashSet<int> _pids = [];

    /// <param name="start">Returns the pid of a child. Call <see cref="Remove"/> when it has ended.</param>
    public int Add(Func<int> start)
    {
        // The start is inside the lock, so that no look finds the program before it is known.
        lock (_gate)
        {
            var pid = start();
            _pids.Add(pid);
            return pid;
        }
    }

    public void Remove(int pid)
    {
        lock (_gate)
            _pids.Remove(pid);
    }

    /// <summary>Whether a process is one of them, or descends from one.</summary>
    public bool Has(int pid)
    {
        lock (_gate)
        {
            while (_pids.Count > 0 && pid > 1 && !_pids.Contains(pid))
                pid = ProcessStat.Of(pid)?.Parent ?? 0;
            return _pids.Contains(pid);
        }
    }
}
