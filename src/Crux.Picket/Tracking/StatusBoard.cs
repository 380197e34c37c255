using Crux.Contracts.Instances;
using Crux.Launcher.Protocol;
using Crux.Linux;
using Crux.Machines.Health;
using Crux.Machines.Registry;
using Crux.Picket.Checks;
using Crux.Services;

namespace Crux.Picket.Tracking;

/// <summary>Keeps the status of every instance up to date, and runs the checks of each running process.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class StatusBoard(Checker checker, PicketReporter reporter, TimeProvider time) : IDisposable
{
    private static readonly IReadOnlyList<TrackedInstance> NotLoaded = new List<TrackedInstance>();

    private readonly Lock _gate = new();
    private readonly Latest<IReadOnlyList<TrackedInstance>> _latest = new(NotLoaded);
    private readonly Dictionary<string, Run> _runs = [];
    private readonly Dictionary<string, ServiceEntry> _entries = [];
    private readonly TaskCompletionSource _broken = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Dictionary<string, List<KernelAction>> _kernelActions = [];
    private Snapshot? _snapshot;
    private long _publishedAt;

    /// <summary>Watchers must hear of a restored volume at once: proctor calls it missing until the node reports it.</summary>
    private bool _hasOtherVolumes;

    /// <summary>Set while a change waits for its turn to be published.</summary>
    private ITimer? _delayed;

    /// <summary>Faults if a check loop does; never completes otherwise.</summary>
    public Task Completion => _broken.Task;

    public IReadOnlyList<TrackedInstance> Current => _latest.Current;

    /// <summary>What this node has in the registry.</summary>
    public List<ServiceEntry> Entries
    {
        get
        {
            lock (_gate)
                return [.. _entries.Values];
        }
    }

    /// <summary>All instances, from the first snapshot on.</summary>
    public IAsyncEnumerable<IReadOnlyList<TrackedInstance>> WatchAsync(CancellationToken cancellationToken) =>
        _latest.WatchAsync(cancellationToken).Where(list => !ReferenceEquals(list, NotLoaded));

    public void Apply(Snapshot snapshot)
    {
        lock (_gate)
        {
            _hasOtherVolumes |= !IdsOfVolumes(snapshot).SequenceEqual(IdsOfVolumes(_snapshot));
            _snapshot = snapshot;
            var running = snapshot
                .Instances.Where(view => view.State.Phase == InstancePhase.Starting)
                .ToDictionary(RunId);
            foreach (var (id, run) in _runs.Where(pair => !running.ContainsKey(pair.Key)).ToList())
            {
                _runs.Remove(id);
                run.Dispose();
            }
            foreach (var (id, view) in running.Where(pair => !_runs.ContainsKey(pair.Key)))
            {
                var run = _runs[id] = new Run();
                _ = CheckAsync(view, run, run.Ended.Token);
            }
            Publish();
        }
    }

    /// <summary>Replaces what is known of this node's registry entries.</summary>
    public void Reset(IEnumerable<ServiceEntry> entries)
    {
        lock (_gate)
        {
            _entries.Clear();
            foreach (var entry in entries)
                _entries[entry.InstanceId] = entry;
            Publish();
        }
    }

    public void Apply(Verdict verdict)
    {
        lock (_gate)
        {
            if (verdict.Kind is VerdictKind.Up or VerdictKind.Changed)
                _entries[verdict.Entry.InstanceId] = verdict.Entry;
            else
                _entries.Remove(verdict.Entry.InstanceId);
            if (!RegistryId.IsOfPicket(verdict.Entry.InstanceId))
                PublishSoon();
        }
    }

    /// <summary>Replaces what the kernel has done, by the instance's id.</summary>
    public void Apply(Dictionary<string, List<KernelAction>> actions)
    {
        lock (_gate)
        {
            var isSame =
                actions.Count == _kernelActions.Count
                && actions.All(it => _kernelActions.GetValueOrDefault(it.Key, []).SequenceEqual(it.Value));
            _kernelActions = actions;
            if (!isSame)
                Publish();
        }
    }

    /// <summary>While the launcher reports no exits, finds the processes that have ended, so that they don't count as serving.</summary>
    public void LookForExits(bool isLauncherAway)
    {
        lock (_gate)
        {
            if (!isLauncherAway || _snapshot is null)
                return;
            foreach (
                var view in _snapshot.Instances.Where(view =>
                    ProcessStat.HasExited(view.State.Pid, view.State.StartTicks)
                )
            )
                _runs.GetValueOrDefault(RunId(view))?.HasExited = true;
            Publish();
        }
    }

    public void Dispose()
    {
        lock (_gate)
        {
            foreach (var run in _runs.Values)
                run.Dispose();
            _runs.Clear();
            _snapshot = null;
            _delayed?.Dispose();
        }
    }

    private static IEnumerable<string> IdsOfVolumes(Snapshot? snapshot) => snapshot?.Volumes.Select(it => it.Id) ?? [];

    private static string RunId(InstanceView view) => RegistryId.Of(view.State.User, view.State.Runs);

    // A program in another language may choose its own id; it is then recognized by its port.
    private static bool Belongs(ServiceEntry entry, InstanceView view) =>
        RegistryId.RunOf(entry.InstanceId) == RunId(view) || view.State.Ports.Values.Contains(entry.Address.Port);

    private async Task CheckAsync(InstanceView view, Run run, CancellationToken ended)
    {
        try
        {
            await Task.Yield();
            await checker.RunAsync(view, Report, ended);
        }
        catch (Exception problem)
        {
            if (!ended.IsCancellationRequested)
                _broken.TrySetException(problem);
        }

        void Report(CheckResult result)
        {
            lock (_gate)
            {
                run.Check = result;
                PublishSoon();
            }
        }
    }

    // For the news of single instances, which come by the hundred when many start.
    private void PublishSoon()
    {
        var wait = SnapshotPace.GapFor(_runs.Count) - time.GetElapsedTime(_publishedAt);
        if (wait <= TimeSpan.Zero)
            Publish();
        else
            _delayed ??= time.CreateTimer(_ => PublishDelayed(), null, wait, Timeout.InfiniteTimeSpan);
    }

    private void PublishDelayed()
    {
        lock (_gate)
            Publish();
    }

    private void Publish()
    {
        _delayed?.Dispose();
        _delayed = null;
        if (_snapshot is null)
            return;
        _publishedAt = time.GetTimestamp();
        var entries = _entries
            .Values.Where(entry => !RegistryId.IsOfPicket(entry.InstanceId))
            .ToLookup(entry => entry.Instance.ToString());
        var list = _snapshot
            .Instances.Select(view =>
                Track(view, entries.Count == 0 ? [] : entries[InstanceName.Parse(view.Spec.Instance).ToString()])
            )
            .ToList();
        foreach (var status in list.Select(it => it.Status))
            status.KernelActions.AddRange(
                _kernelActions.GetValueOrDefault(status.Id) ?? Enumerable.Empty<KernelAction>()
            );
        var before = _latest.Current;
        if (!ReferenceEquals(before, NotLoaded) && list.SequenceEqual(before) && !_hasOtherVolumes)
            return;
        _hasOtherVolumes = false;
        var phases = before.ToDictionary(it => it.Status.Id, it => it.Status.Phase);
        foreach (
            var status in list.Select(it => it.Status)
                .Where(status => phases.GetValueOrDefault(status.Id, InstancePhase.Stopped) != status.Phase)
        )
            reporter.PhaseChanged(status.Id, status.Phase, status.Pid, status.Reason);
        _latest.Publish(list);
    }

    private TrackedInstance Track(InstanceView view, IEnumerable<ServiceEntry> sameName)
    {
        if (!_runs.TryGetValue(RunId(view), out var run))
            return new(
                view,
                StatusRules.Of(view, new CheckResult(), null, hasRegistered: false),
                view.Spec.SelfRegistering
            );
        var own = sameName.FirstOrDefault(entry => Belongs(entry, view));
        run.HasRegistered |= own is not null;
        var status = StatusRules.Of(view, run.Check, own, run.HasRegistered);
        if (run.HasExited)
        {
            status.Phase = InstancePhase.Unhealthy;
            status.Reason = "its process has exited, and the node's launcher does not answer";
        }
        return new(view, status, view.Spec.SelfRegistering || run.HasRegistered);
    }

    /// <summary>One process of an instance.</summary>
    private sealed class Run : IDisposable
    {
        public CancellationTokenSource Ended { get; } = new();

        public CheckResult Check { get; set; } = new();

        public bool HasRegistered { get; set; }

        /// <summary>Set only if the launcher has not said so.</summary>
        public bool HasExited { get; set; }

        // Asynchronously, because the caller holds the lock. A source with no timer needs no disposal.
        public void Dispose() => _ = Ended.CancelAsync();
    }
}
