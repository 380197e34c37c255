using Crux.Launcher.Containers;
using Crux.Launcher.Protocol;
using Crux.Launcher.Replicas;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>All processes of one run of an instance. They are found by cgroup, or else by uid, or else by session.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="main">Null if it exited while no launcher ran.</param>
/// <param name="user">Null if the instance has no uid of its own.</param>
/// <param name="stopSignal">0 for SIGTERM.</param>
/// <param name="hasInit">Whether the main process is the runtime of a container with an init.</param>
public sealed class ProcessTree(
    ProcessHandle? main,
    Cgroup cgroup,
    uint? user,
    int stopSignal = 0,
    bool hasInit = false
) : IFolderUser
{
    private const int SigStop = 19;

    private readonly int _stopSignal = stopSignal > 0 ? stopSignal : Libc.SigTerm;
    private readonly bool _holdsInit = hasInit && ContainerInit.CanBeFound;
    private volatile bool _leaseEnded,
        _isEvicted;
    private bool _areOthersSignalled,
        _isSignalOwed;

    public ProcessHandle? Main => main;

    public Cgroup Cgroup => cgroup;

    public required ExitSource Exit { get; init; }

    /// <summary>Whether it was told to stop because its lease ran out.</summary>
    public bool LeaseEnded
    {
        get => _leaseEnded;
        set => _leaseEnded = value;
    }

    /// <summary>Whether it was killed because its node has lost a replicated folder.</summary>
    public bool IsEvicted => _isEvicted;

    /// <summary>Finds the processes that an earlier launcher recorded. Null if none was running, or if the machine has restarted since.</summary>
    public static ProcessTree? Adopt(InstanceState state)
    {
        if (state.BootId != ProcessStat.BootId)
            return null;
        var exit = ExitSource.Adopt(state);
        if (state.Pid == 0)
        {
            // A launcher may have died after it recorded the result, and before it released the keeper.
            exit.Dispose();
            return null;
        }
        uint? user = Libc.EffectiveUser() == 0 && ReservedUsers.IsInstance(state.User) ? state.User : null;
        var main = ProcessHandle.Adopt(state.Pid, state.StartTicks);
        return new(main, new Cgroup([.. state.Cgroups]), user, state.StopSignal, state.HasInit) { Exit = exit };
    }

    /// <summary>Asks the program to stop. Call <see cref="ContinueStop"/> from then on: with an init, every few milliseconds.</summary>
    /// <remarks>Only one thread at a time may call these two and <see cref="TerminateOthers"/>.</remarks>
    public void BeginStop()
    {
        if (!_holdsInit)
        {
            Terminate();
            return;
        }
        _isSignalOwed = true;
        ContinueStop(isOverdue: false);
    }

    /// <summary>Takes the next step of a stop while the main process runs. It goes by the processes, so a new launcher can take over.</summary>
    /// <remarks>
    /// An init exits with its program, and the kernel then kills the rest of the container. So the init is suspended until they have had their turn.
    /// </remarks>
    public void ContinueStop(bool isOverdue)
    {
        if (isOverdue)
            Kill();
        if (isOverdue || !_holdsInit || LeaseEnded || main is null)
            return;
        if (ContainerInit.Of(main.Pid) is { } init)
            StepWith(init, main);
        // The init has exited between two steps, or has yet to start the program. A suspended runtime would wait for SIGKILL.
        else
            main.Signal(Libc.SigCont);
    }

    /// <summary>Signals the main process; in a container, its first process.</summary>
    public void Signal(int signal)
    {
        if (main is not null && (user is not { } own || !ContainerSignals.TrySend(main, own, Members, signal)))
            main.Signal(signal);
    }

    /// <summary>Sends the stop signal to the main process, which should stop its children, and then SIGCONT to all.</summary>
    public void Terminate()
    {
        if (main is null)
            return;
        Signal(_stopSignal);
        // A process that has had SIGSTOP handles no signal until it continues.
        main.Signal(Libc.SigCont);
        var members = cgroup.Exists ? cgroup.Members() : [-main.Pid];
        members.ForEach(pid => Libc.Kill(pid, Libc.SigCont));
    }

    /// <summary>After the main process has exited: sends the stop signal to the others, once. Returns whether any is alive.</summary>
    /// <remarks>A wrapper script dies of the signal without passing it on.</remarks>
    public bool TerminateOthers() => TerminateOnce(Members());

    /// <summary>Sends SIGKILL to all. Returns whether any was still alive.</summary>
    public bool Kill()
    {
        main?.Signal(Libc.SigKill);
        if (cgroup.Exists)
            return cgroup.Kill();
        var members = Members();
        members.ForEach(pid => Libc.Kill(pid, Libc.SigKill));
        return members.Count > 0;
    }

    /// <inheritdoc/>
    public void SetPaused(bool isPaused)
    {
        if (cgroup.TrySetFrozen(isPaused))
            return;
        // su and sudo suspend themselves when they see that their child has stopped. So parents stop first, and go on last.
        var members = Members().OrderBy(pid => ProcessStat.Of(pid)?.StartTicks);
        foreach (var pid in isPaused ? members : members.Reverse())
            Libc.Kill(pid, isPaused ? SigStop : Libc.SigCont);
    }

    /// <inheritdoc/>
    public void Evict()
    {
        _isEvicted = true;
        // One may have forked just before its signal.
        HashSet<int> signalled = [];
        do
        {
            signalled.UnionWith(Members());
            Kill();
        } while (!signalled.IsSupersetOf(Members()));
    }

    /// <summary>The pids of its processes.</summary>
    public List<int> Members()
    {
        if (cgroup.Exists)
            return cgroup.Members();
        if (user is { } own)
            return ProcessStat.Find((pid, _) => ProcessStat.RunsAs(pid, own));
        // The kernel does not reuse a pid while a session of that number has members.
        var isOwnSession =
            main is not null && (ProcessStat.Of(main.Pid)?.StartTicks ?? main.StartTicks) == main.StartTicks;
        return isOwnSession ? ProcessStat.Find((_, stat) => stat.Session == main!.Pid) : [];
    }

    /// <summary>Closes the handle of the main process, which has exited, and gives up its exit code.</summary>
    public void Close()
    {
        Exit.Dispose();
        main?.Dispose();
    }

    private static bool IsAlive(int pid) => ProcessStat.Of(pid) is { IsZombie: false };

    private void StepWith(ContainerInit init, ProcessHandle runtime)
    {
        List<int> Others() => [.. Members().Except([runtime.Pid, init.Pid])];
        if (_isSignalOwed)
        {
            _isSignalOwed = false;
            Libc.Kill(init.Pid, SigStop);
            Libc.Kill(init.Children[0], _stopSignal);
            Others().ForEach(pid => Libc.Kill(pid, Libc.SigCont));
        }
        else if (IsAlive(init.Children[0]))
        {
            // A program may wait for an orphan to disappear, so the init runs whenever it has one to reap.
            Libc.Kill(init.Pid, init.Children.Skip(1).All(IsAlive) ? SigStop : Libc.SigCont);
        }
        else if (!TerminateOnce(Others()))
        {
            Libc.Kill(init.Pid, Libc.SigCont);
            // Only now, because the runtime passes this signal on to the init.
            runtime.Signal(Libc.SigCont);
        }
    }

    private bool TerminateOnce(List<int> processes)
    {
        if (!_areOthersSignalled)
            processes.ForEach(pid => Libc.Kill(pid, _stopSignal));
        _areOthersSignalled = true;
        return processes.Count > 0;
    }
}
