using Crux.Node.Systems;
using Crux.Picket.Linux;
using Crux.Picket.Protocol;

namespace Crux.Picket.Launching;

/// <summary>All processes of one run of an instance. They are found by cgroup, or else by uid, or else by session.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="main">Null if it exited while no launcher ran.</param>
/// <param name="user">Null if the instance has no uid of its own.</param>
/// <param name="stopSignal">0 for SIGTERM.</param>
internal sealed class ProcessTree(ProcessHandle? main, Cgroup cgroup, uint? user, int stopSignal = 0)
{
    private volatile bool _leaseEnded;
    private bool _areOthersSignalled;

    public ProcessHandle? Main => main;

    public Cgroup Cgroup => cgroup;

    /// <summary>Whether it was told to stop because its lease ran out.</summary>
    public bool LeaseEnded { get => _leaseEnded; set => _leaseEnded = value; }

    /// <summary>Finds the processes that an earlier launcher recorded. Null if none was running, or if the machine has restarted since.</summary>
    public static ProcessTree? Adopt(InstanceState state) => state.BootId != ProcessStat.BootId || state.Pid == 0
        ? null
        : new(ProcessHandle.Adopt(state.Pid, state.StartTicks), new Cgroup([.. state.Cgroups]), Libc.EffectiveUser() == 0 && InstanceUsers.IsInstance(state.User) ? state.User : null, state.StopSignal);

    /// <summary>Sends the stop signal to the main process, which should stop its children, and then SIGCONT to all.</summary>
    public void Terminate()
    {
        if (main is null)
            return;
        main.Signal(stopSignal > 0 ? stopSignal : Libc.SigTerm);
        // A process that has had SIGSTOP handles no signal until it continues.
        main.Signal(Libc.SigCont);
        var members = cgroup.Exists ? cgroup.Members() : [-main.Pid];
        members.ForEach(pid => Libc.Kill(pid, Libc.SigCont));
    }

    /// <summary>After the main process has exited: sends the stop signal to the others, once. Returns whether any is alive.</summary>
    /// <remarks>A wrapper script dies of the signal without passing it on.</remarks>
    public bool TerminateOthers()
    {
        var members = Members();
        if (!_areOthersSignalled)
            members.ForEach(pid => Libc.Kill(pid, stopSignal > 0 ? stopSignal : Libc.SigTerm));
        _areOthersSignalled = true;
        return members.Count > 0;
    }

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

    /// <summary>Closes the handle of the main process.</summary>
    public void Close() => main?.Dispose();

    private List<int> Members()
    {
        if (cgroup.Exists)
            return cgroup.Members();
        if (user is { } own)
            return ProcessStat.Find((pid, _) => ProcessStat.RunsAs(pid, own));
        // The kernel does not reuse a pid while a session of that number has members.
        var isOwnSession = main is not null && (ProcessStat.Of(main.Pid)?.StartTicks ?? main.StartTicks) == main.StartTicks;
        return isOwnSession ? ProcessStat.Find((_, stat) => stat.Session == main!.Pid) : [];
    }
}
