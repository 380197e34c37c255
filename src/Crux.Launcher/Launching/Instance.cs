using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;

namespace Crux.Launcher.Launching;

/// <summary>One instance in the launcher. It starts and ends processes as <see cref="Lifecycle"/> decides, and records each change.</summary>
/// <remarks>Thread-safe. Only the supervisor's loop calls <see cref="Step"/>, which alone closes the descriptors that the loop polls.</remarks>
public sealed class Instance
{
    private const int LastOutputBytes = 2048;

    // Between two looks at processes that were killed, and between two batches of output.
    private const int PauseMs = 10;

    private readonly Lock _gate = new();
    private readonly LauncherSite _site;
    private readonly InstanceState _state;
    private readonly Sandbox _sandbox;
    private readonly OutputLog _log;
    private readonly InstanceFiles _files;
    private readonly InstancePorts _ports;
    private readonly Action _changed;
    private readonly ExecCheck _check = new();
    private readonly HashSet<int> _drainedBy = [];
    private volatile ProcessTree? _tree;
    private volatile InstanceView _view = new();
    private (int? Status, KernelCounts Counts)? _exit;
    private InstanceSpec _summary;
    private long _leaseMs;
    private long _pumpAtMs;
    private bool _waitsForSidecars;

    /// <param name="changed">Called after each change of <see cref="View"/>.</param>
    public Instance(LauncherSite site, StoredSpec stored, InstanceFolder folder, InstanceState state, Action changed)
    {
        (_site, Stored, Folder, _state, _changed, _leaseMs) = (site, stored, folder, state, changed, state.LeaseBootMs);
        _sandbox = new Sandbox(site, stored, folder);
        _log = new OutputLog(folder.Root, Spec, site.Backlog);
        _summary = SpecRules.Summarize(Spec);
        _files = new InstanceFiles(stored, folder, _sandbox, site.Isolation.Users);
        _ports = new InstancePorts(site, stored, folder, _files);
        (state.Version, state.User) = (Wire.Version, stored.User);
        state.Ports.Clear();
        state.Ports.Add(stored.Ports);
    }

    public StoredSpec Stored { get; }

    public InstanceSpec Spec => Stored.Start.Spec;

    public InstanceFolder Folder { get; }

    /// <summary>False if it runs as the launcher's user.</summary>
    public bool HasOwnUser => _site.Isolation.Users;

    /// <summary>Null unless it is a container.</summary>
    public Containers.ImageUser? ContainerUser => _sandbox.ContainerUser;

    /// <summary>A copy that never changes. Reading it takes no lock.</summary>
    public InstanceView View => _view;

    /// <summary>The running processes. Reading it takes no lock.</summary>
    public ProcessTree? Tree => _tree;

    /// <summary>Whether the daemon has all its output. Reading it takes no lock.</summary>
    public bool IsArchived => _log.IsArchived;

    public long LeaseMs => Volatile.Read(ref _leaseMs);

    private uint? OwnUser => _site.Isolation.Users ? Stored.User : null;

    /// <summary>Takes over from an earlier launcher.</summary>
    public void Adopt()
    {
        if (_state.BootId != ProcessStat.BootId && !Lifecycle.IsFinished(Spec, _state))
        {
            Lifecycle.Rebooted(_state, DateTimeOffset.UtcNow.ToUnixTimeMilliseconds());
            _leaseMs = 0;
        }
        if ((_tree = ProcessTree.Adopt(_state)) is not null)
        {
            _site.Replicas.Adopt(_tree, Spec);
            _log.Open(OwnUser);
        }
        if (_tree?.Main is { } main && _state.Network is not null && !SidecarRules.SharesNetwork(Spec))
            _site.Networks.Adopt(Stored, _state.Network, main);
        if (_state.Phase == InstancePhase.Stopped)
            Tidy();
        Publish();
    }

    /// <summary>Starts the first process, unless it must wait for a lease or for <see cref="Attach"/>.</summary>
    /// <exception cref="InstanceRefusedException">The program or its check can't be run.</exception>
    /// <exception cref="IOException">The machine refuses.</exception>
    public void Begin()
    {
        _files.Create();
        if (Spec.Check?.Kind == CheckKind.Exec)
            _sandbox.Verify(_sandbox.Commands.Check(_state.Runs));
        if (Spec.OneOff || Lifecycle.IsFinished(Spec, _state))
        {
            Write();
        }
        else if (Lifecycle.MayRun(Spec, LeaseMs, Libc.BootMs))
        {
            Spawn();
        }
        else
        {
            _sandbox.Verify(_sandbox.Commands.Main(_state.Runs));
            _state.Phase = InstancePhase.NoLease;
            Write();
        }
        Publish();
    }

    /// <summary>Starts the only run of a one-off instance, on the caller's streams. The caller owns the returned handle.</summary>
    public (ProcessHandle Main, ProcessTree Tree) Attach(
        ExecCall call,
        StandardStreams streams,
        Func<Invocation, Invocation> adapt
    )
    {
        lock (_gate)
        {
            if (!Spec.OneOff || _tree is not null || _state.Phase != InstancePhase.Starting)
                throw new InstanceRefusedException("The instance was stopped before its command began. Try again.");
            Spawn(run => adapt(_sandbox.Commands.OneOff(call, run)), streams);
            Publish();
            return (ProcessHandle.OfChild(_state.Pid), _tree!);
        }
    }

    public void Stop(bool isShutdown = false)
    {
        lock (_gate)
        {
            if (_state.Phase is InstancePhase.Stopping or InstancePhase.Stopped)
                return;
            var now = Libc.BootMs;
            Lifecycle.BeginStop(Spec, _state, isShutdown, LeaseMs, now);
            if (!TryEndDrain(now))
                Save();
        }
    }

    /// <summary>Call it when a stopped container's files have been discarded or passed on.</summary>
    public void ReviewFiles()
    {
        lock (_gate)
        {
            Tidy();
            Publish();
        }
    }

    /// <summary>Notes that a gateway or the router has no connection to it left.</summary>
    public void NoteDrained(int gateway)
    {
        lock (_gate)
        {
            if (_state.DrainDueBootMs > 0 && _drainedBy.Add(gateway))
                TryEndDrain(Libc.BootMs);
        }
    }

    public void NotePassed(int run)
    {
        lock (_gate)
        {
            if (_state.Phase != InstancePhase.Starting || _state.Runs != run)
                return;
            _state.PassedRun = run;
            Save();
        }
    }

    public void ExtendLease(long untilMs)
    {
        // Before the lock, which a slow disk may hold.
        for (
            long seen;
            (seen = LeaseMs) < untilMs && Interlocked.CompareExchange(ref _leaseMs, untilMs, seen) != seen;

        )
            Thread.Yield();
        _site.Sidecars.ExtendLeases(Spec.Id, untilMs);
        lock (_gate)
            TryWrite();
    }

    /// <summary>Renders the files anew. If one has changed, the process gets its signal or becomes stale.</summary>
    public void Render(RenderCall call)
    {
        lock (_gate)
        {
            if (_state.Phase is InstancePhase.Stopping or InstancePhase.Stopped)
                return;
            _files.Take(call);
            _log.Secrets.Add(Spec);
            if (_files.Write() && _tree is { Main: not null } tree)
            {
                _state.Stale = !Spec.HasChangeSignal;
                tree.Signal(Spec.ChangeSignal);
            }
            if (call.Spec is { PrivateNetwork: true })
                Array.ForEach([this, .. _site.Sidecars.Of(Spec.Id)], instance => instance._sandbox.RefreshNames());
            Folder.WriteSpec(Stored);
            _summary = SpecRules.Summarize(Spec);
            Save();
        }
    }

    /// <summary>Starts a further process with the uid, cgroup, files and environment of the running one.</summary>
    /// <param name="command">Null for the exec check.</param>
    public ProcessHandle Enter(
        string role,
        IReadOnlyList<string>? command,
        StandardStreams streams,
        Func<Invocation, Invocation>? adapt = null
    )
    {
        lock (_gate)
        {
            if (
                _tree is not { Main: { } main } tree
                || _exit is not null
                || (command is null && Spec.Check?.Kind != CheckKind.Exec)
            )
                throw new InstanceRefusedException("the instance is not running");
            var invocation = command is null
                ? _sandbox.Commands.Check(_state.Runs)
                : _sandbox.Commands.Exec(command, _state.Runs);
            _site.Replicas.DemandRunning(tree);
            return _sandbox.Start(role, adapt?.Invoke(invocation) ?? invocation, streams, main, (process, _) =>
            {
                tree.Cgroup.Add(process.Pid);
                if (tree.IsEvicted)
                    throw new InstanceRefusedException("the instance is not running");
            });
        }
    }

    public LogChunk ReadLog(LogCall call)
    {
        lock (_gate)
        {
            _log.Pump();
            var chunk = _log.Read(call);
            chunk.Closed = _state.Phase == InstancePhase.Stopped;
            return chunk;
        }
    }

    /// <summary>Runs the exec check once. Returns why it failed, or null.</summary>
    public string? Check()
    {
        var timeout = CheckTimes.Timeout(Spec.Check ?? new());
        var failure = _check.Run(output => Enter("check", command: null, new(output)), timeout, _log.Secrets.Mask);
        // Only the runtime names that path, when it has no such container yet, or no longer.
        return failure?.Contains(Folder.RuntimeState, StringComparison.Ordinal) is true
            ? "the container is not running"
            : failure;
    }

    /// <summary>Does what is due, adds the descriptors to wait for to <paramref name="watched"/>, and returns when it is due next.</summary>
    public long Step(long now, HashSet<int> ready, List<int> watched)
    {
        lock (_gate)
        {
            if (_log.Pipe is { } output && ready.Contains(output.Number()))
            {
                _log.Pump();
                _pumpAtMs = now + PauseMs;
            }
            if (_state is { Phase: InstancePhase.Stopping, DrainDueBootMs: > 0 })
                TryEndDrain(now);
            if (_tree is { } tree)
                Supervise(tree, now, ready);
            if (_tree is null)
                Advance(now);
            var due =
                _exit is not null
                || _waitsForSidecars
                || _state is { Phase: InstancePhase.Stopping, DrainDueBootMs: 0, HasInit: true }
                    ? now + PauseMs
                : _state is { Phase: InstancePhase.Stopping, DrainDueBootMs: > 0 } ? _state.DrainDueBootMs
                : _state.Phase is InstancePhase.Backoff or InstancePhase.Stopping
                    ? Math.Max(_state.DueBootMs, now + PauseMs)
                : long.MaxValue;
            if (_exit is null && _tree?.Main is { } main)
                watched.Add(main.Handle.Number());
            if (_log.Pipe is { } pipe && now >= _pumpAtMs)
                watched.Add(pipe.Number());
            return now < _pumpAtMs ? Math.Min(due, _pumpAtMs) : due;
        }
    }

    // Sends the stop signal unless callers still have connections to it and may have. Then it waits for its sidecars.
    // Only after both does 'stop within' begin.
    private bool TryEndDrain(long now)
    {
        var isDrained =
            _drainedBy.IsSupersetOf(_site.Gateways.Pids)
            && (_state.Network is not { InFlock: true } || _drainedBy.Contains(Routing.RouterDrain.Id));
        if (_tree is not null && _exit is null && now < _state.DrainDueBootMs && !isDrained)
            return false;
        _waitsForSidecars = !StopSidecars() && (_tree is null || Lifecycle.MayDelayStop(Spec, LeaseMs, now));
        if (_waitsForSidecars)
            return false;
        _state.DrainDueBootMs = 0;
        _state.DueBootMs = now + Lifecycle.StopMsOf(Spec);
        Save();
        _tree?.BeginStop();
        return true;
    }

    private bool StopSidecars() => _site.Sidecars.TryStopAll(Spec.Id, _state.Interrupted);

    private void Supervise(ProcessTree tree, long now, HashSet<int> ready)
    {
        if (tree.IsEvicted)
            Stop(isShutdown: true);
        // A descriptor's number may have been reused since the poll, so the handle is asked again.
        if (
            _exit is null
            && (
                tree.Main is null || (ready.Contains(tree.Main.Handle.Number()) && tree.Main.WaitForExit(TimeSpan.Zero))
            )
        )
            _exit = (tree.Exit.Read(tree.Main), tree.Cgroup.ReadCounts());
        if (_exit is not { } exit)
        {
            if (_state is { Phase: InstancePhase.Stopping, DrainDueBootMs: 0 })
                tree.ContinueStop(isOverdue: now >= _state.DueBootMs);
            return;
        }
        if (
            _state.Phase == InstancePhase.Stopping
            && (_state.DrainDueBootMs > 0 || (now < _state.DueBootMs && tree.TerminateOthers()))
        )
            return;
        // Once it counts as stopped, its lease may go to another instance.
        if (tree.Kill() || (_state.Phase == InstancePhase.Stopping && !StopSidecars()) || !tree.Cgroup.TryRemove())
            return;
        _log.Pump(OutputLog.PipeBytes);
        _log.Close();
        _site.Replicas.Release(tree);
        (_tree, _exit) = (null, null);
        _state.OomKills += exit.Counts.OomKills;
        _state.RefusedForks += exit.Counts.RefusedForks;
        _state.ThrottledMicroseconds += exit.Counts.ThrottledMicroseconds;
        _state.LastOutput = _log.Last(LastOutputBytes);
        Ended(
            tree.LeaseEnded ? "stopped: its lease ran out" : Lifecycle.Describe(exit.Status, exit.Counts.OomKills > 0),
            exit.Status == 0,
            tree.LeaseEnded,
            now
        );
        // After the result is recorded, because until then only the keeper has it.
        tree.Close();
    }

    private void Advance(long now)
    {
        if (_state is { Phase: InstancePhase.Stopping, DrainDueBootMs: 0 })
        {
            Ended(_state.LastExit, succeeded: true, leaseEnded: false, now);
            return;
        }
        var mayRun = Lifecycle.MayRun(Spec, LeaseMs, now);
        if (
            _state.Phase == InstancePhase.NoLease
                ? !mayRun
                : _state.Phase != InstancePhase.Backoff || now < _state.DueBootMs
        )
            return;
        if (!mayRun)
        {
            _state.Phase = InstancePhase.NoLease;
            Save();
            return;
        }
        if (_site.Replicas.Holds(Spec))
            return;
        try
        {
            _state.Restarts += _state.Phase == InstancePhase.Backoff ? 1 : 0;
            _ports.Renew(_state);
            Spawn();
            Publish();
        }
        catch (Exception problem)
            when (problem is InstanceRefusedException or IOException or UnauthorizedAccessException)
        {
            _state.StartedBootMs = now;
            Ended(
                $"could not start: {problem.Message}",
                succeeded: false,
                leaseEnded: !Lifecycle.MayRun(Spec, LeaseMs, Libc.BootMs),
                now
            );
        }
    }

    private void Ended(string how, bool succeeded, bool leaseEnded, long now)
    {
        _state.LastExit = how;
        Lifecycle.Exited(Spec, _state, succeeded, leaseEnded, now);
        if (_state.Phase == InstancePhase.Stopped)
            _state.StoppedUnixMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        Tidy();
        Save();
    }

    private void Spawn(Func<int, Invocation>? command = null, StandardStreams? streams = null)
    {
        var cgroup = _site.Isolation.Cgroups.For(Stored.User);
        ProcessTree? tree = null;
        try
        {
            _log.Open(OwnUser);
            using var output = Spec.Logs is { Off: true } ? _log.OpenNowhere() : _log.OpenWriter();
            _state.Network = _sandbox.PrepareNetwork();
            (_state.Stale, _state.StopSignal, _state.HasInit) = (
                false,
                _sandbox.StopSignal,
                Spec.Container is { Init: true }
            );
            _sandbox.Start(
                "main",
                (command ?? _sandbox.Commands.Main)(++_state.Runs),
                streams ?? new(output),
                beside: null,
                (process, keeper) =>
                {
                    StartedRun.Note(_state, process, keeper, cgroup);
                    Write();
                    _site.Isolation.Cgroups.Prepare();
                    cgroup.Create(Spec.CpuMillis, Spec.MemoryBytes, SpecRules.MaxTasksOf(Spec));
                    cgroup.Add(process.Pid);
                    if (!Lifecycle.MayRun(Spec, LeaseMs + Lifecycle.LeaseKillMs, Libc.BootMs))
                        throw new IOException("The lease ran out during the start.");
                    tree = new(process, cgroup, OwnUser, _state.StopSignal, _state.HasInit) { Exit = new(keeper) };
                    _site.Replicas.Admit(tree, Spec.VolumeOwners, Spec.ReplicatedOwners);
                }
            );
            _tree = tree;
        }
        catch
        {
            if (tree is not null)
                _site.Replicas.Release(tree);
            cgroup.TryRemove();
            _log.Close();
            throw;
        }
    }

    private void Tidy() => Try(() => EndedRun.Tidy(Stored, Folder, _state, _site.Trash), "remove the secrets");

    private void Save()
    {
        TryWrite();
        Publish();
    }

    private void TryWrite() => Try(Write, "record the state");

    // A full disk must not keep an instance from stopping.
    private void Try(Action write, string what)
    {
        try
        {
            write();
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            _site.Log($"Can't {what} of {Spec.Id}: {problem.Message}");
        }
    }

    private void Write()
    {
        (_state.BootId, _state.LeaseBootMs) = (ProcessStat.BootId, LeaseMs);
        if (Lifecycle.IsFinished(Spec, _state))
            Folder.WriteResult(_state);
        else
            Folder.WriteState(_state);
    }

    private void Publish()
    {
        _view = new InstanceView { Spec = _summary, State = _state.Clone() };
        _changed();
    }
}
