using System.Text;
using Crux.Contracts.Instances;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Launching;

/// <summary>Suspends processes with SIGSTOP until it is disposed. They also continue if the launcher is killed.</summary>
/// <remarks>Not thread-safe.</remarks>
internal sealed class Suspension : IDisposable
{
    private const int SigStop = 19;

    /// <summary>A process that waits for its child after vfork does not stop, so the attempt is undone and repeated after this time.</summary>
    private const long AttemptMs = 2_000;

    // It collects pids until the launcher's end of the pipe closes, however that comes about.
    private const string Watcher =
        """trap '' TERM INT HUP; while read p; do all="$p $all"; done; for p in $all; do kill -CONT $p; done""";

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(2),
        RetryPause = TimeSpan.FromMilliseconds(50);

    private readonly Func<List<int>> _members;
    private readonly List<int> _stopped = [];
    private readonly SafeFileHandle _pipe;
    private readonly ProcessHandle _watcher;
    private List<int> _frozen = [];

    public Suspension(Func<List<int>> members)
    {
        _members = members;
        var ends = Libc.CreatePipe();
        using var reader = ends.Reader;
        using var nothing = Libc.Open("/dev/null", Libc.WriteOnly);
        _pipe = ends.Writer;
        _watcher = ProcessHandle.OfChild(
            Spawner.Start([Spawner.Tool("sh"), "-c", Watcher], [], new(nothing, nothing, reader))
        );
    }

    /// <summary>Whether none of the suspended processes runs again.</summary>
    public bool IsIntact => _frozen.TrueForAll(IsStill);

    /// <summary>Returns when no thread of a member runs.</summary>
    /// <exception cref="InstanceRefusedException">That is not so by <paramref name="endMs"/>.</exception>
    public void Begin(long endMs)
    {
        while (!TryStopAll(Math.Min(endMs, Libc.BootMs + AttemptMs)))
        {
            Continue();
            if (Libc.BootMs >= endMs)
                throw new InstanceRefusedException(
                    "A process of the instance could not be frozen in time. It may be waiting for its disk."
                );
            Poller.Wait([], RetryPause);
        }
    }

    public void Dispose()
    {
        Continue();
        _watcher.Signal(Libc.SigKill);
        _watcher.WaitForExit(TimeSpan.MaxValue);
        _watcher.Reap();
        _watcher.Dispose();
        _pipe.Dispose();
    }

    // A thread in the middle of a write is not still: it stops only when the call has returned.
    private static bool IsStill(int pid)
    {
        try
        {
            return Directory
                .GetDirectories($"/proc/{pid}/task")
                .Select(task => File.ReadAllText($"{task}/stat"))
                .All(stat => stat.ElementAtOrDefault(stat.LastIndexOf(')') + 2) is 'T' or 't' or 'Z' or 'X');
        }
        catch (IOException)
        {
            return !Directory.Exists($"/proc/{pid}");
        }
    }

    private bool TryStopAll(long endMs)
    {
        for (; Libc.BootMs < endMs; Poller.Wait([], Pause))
        {
            _frozen = _members();
            var running = _frozen.Where(pid => !IsStill(pid)).ToHashSet();
            // One may have forked just before it stopped.
            if (running.Count == 0 && !_members().Except(_frozen).Any())
                return true;
            // Parents first: su and sudo suspend themselves when they see that their child has stopped.
            foreach (var pid in running.Where(pid => ProcessStat.Of(pid) is { } stat && !running.Contains(stat.Parent)))
                Stop(pid);
        }
        return false;
    }

    private void Stop(int pid)
    {
        if (!_stopped.Contains(pid))
        {
            var line = Encoding.ASCII.GetBytes($"{pid}\n");
            Libc.Demand((int)Libc.Write(_pipe, line, line.Length), "tell the process that would thaw the instance");
            _stopped.Add(pid);
        }
        Libc.Kill(pid, SigStop);
    }

    private void Continue()
    {
        for (var at = _stopped.Count - 1; at >= 0; at--)
            Libc.Kill(_stopped[at], Libc.SigCont);
        _stopped.Clear();
    }
}
