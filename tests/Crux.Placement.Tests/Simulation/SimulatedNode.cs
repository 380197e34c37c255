using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Machines.Registry;
using Crux.Placement.Dean;
using Crux.Scheduling;
using Crux.Scheduling.Dean;

namespace Crux.Placement.Tests.Simulation;

/// <summary>The real dean's decisions, on a model of picket in which every change takes one step.</summary>
/// <remarks>
/// A program's name says what it does: crash, late (crashes 8 s after each start), quit, hang (never serves),
/// sicken (fails its check once called), fail and freeze (its calls do), missing,
/// and stun (hangs 10 s after its start, which a check of the default period finds as late as it can).
/// </remarks>
internal sealed class SimulatedNode(int number)
{
    private readonly SortedDictionary<string, (InstanceSpec Spec, InstanceStatus Status, Instant Lease)> _processes =
        new(StringComparer.Ordinal);
    private readonly Dictionary<string, CallReport> _calls = [];
    private readonly Dictionary<int, Instant> _startedAt = [];
    private int _pids;

    /// <summary>Raised before the dean stops or starts an instance.</summary>
    public event Action<InstanceStatus>? Stopping;

    public event Action<InstanceSpec>? Starting;

    public NodeId Id { get; } = new(0, (ulong)number);

    public string Name { get; set; } = $"n{number}";

    public DeanMachine Dean { get; private set; } = new(null, []);

    public bool IsPowered { get; private set; } = true;

    public bool IsConnected { get; set; } = true;

    /// <summary>Whether the flock sees it alive even while its dean is not connected.</summary>
    public bool IsStarting { get; set; }

    /// <summary>Why picket refuses every start; empty if it doesn't.</summary>
    public string Refusal { get; set; } = "";

    /// <summary>Whether processes outlast SIGTERM, as slow ones do.</summary>
    public bool IgnoresStop { get; set; }

    public long MemoryBytes { get; set; } = 1L << 30;

    public Dictionary<string, string> Attributes { get; } = new() { ["arch"] = "x64" };

    /// <summary>The services that its clients call.</summary>
    public SortedSet<string> Calls { get; } = new(StringComparer.Ordinal) { "web1" };

    /// <summary>The paths of programs that are not installed on it.</summary>
    public HashSet<string> Lacks { get; } = [];

    /// <summary>The paths at which it has files before any instance has run.</summary>
    public HashSet<string> FilledPaths { get; } = [];

    /// <summary>Why its share can't be written; null if it can.</summary>
    public string? DiskProblem { get; set; }

    public int SharesTaken { get; private set; }

    public bool IsReeveStuck { get; set; }

    /// <summary>The id of an instance that fails its check.</summary>
    public string Sick { get; set; } = "";

    /// <summary>The services whose processes exit at once on this node, and those whose checks fail.</summary>
    public HashSet<string> Crashes { get; } = [];

    /// <summary>The services whose containers write files outside their volumes.</summary>
    public HashSet<string> WritesFiles { get; } = [];

    /// <summary>What the launcher finds in the watched storage of an instance.</summary>
    public Func<InstanceSpec, InstanceStatus, StorageChange> FindStorageChange { get; set; } =
        (_, _) => StorageChange.None;

    public HashSet<string> FailsChecks { get; } = [];

    /// <summary>The services whose checks are late, but never fail.</summary>
    public HashSet<string> Suspects { get; } = [];

    /// <summary>The pids of the processes that answer nothing any more.</summary>
    public HashSet<int> Frozen { get; } = [];

    /// <summary>Of a disk of 100 GiB.</summary>
    public double FreeDiskPercent { get; set; } = 80;

    public bool IsFetchStuck { get; set; }

    /// <summary>What its reeve offers; one step behind the other nodes.</summary>
    public List<(string Instance, Staging Staging)> Offers { get; set; } = [];

    public IEnumerable<(string Instance, Staging Staging)> Registered =>
        Dean.Stages().Where(it => _processes.GetValueOrDefault(it.Staging.Id).Status?.Phase == InstancePhase.Serving);

    public SortedSet<string> Volumes { get; } = new(StringComparer.Ordinal);

    public SimulatedVolumes Disk => field ??= new(this);

    /// <summary>By id, the own files of the containers that are like Docker's: how many starts they have seen.</summary>
    public SortedDictionary<string, int> Layers { get; } = new(StringComparer.Ordinal);

    public int StartRequests { get; private set; }

    public IEnumerable<InstanceStatus> Running =>
        _processes.Values.Select(it => it.Status).Where(status => status.Pid != 0);

    /// <summary>The instances that have not been stopped, each with its program.</summary>
    public IEnumerable<(InstanceStatus Status, string Program)> Programs =>
        _processes
            .Values.Where(it => it.Status.Phase != InstancePhase.Stopped)
            .Select(it => (it.Status, it.Spec.Command[0].Parts[0].Literal));

    /// <summary>Those of the instances that have not been stopped.</summary>
    public IEnumerable<InstanceSpec> Specs =>
        _processes.Values.Where(it => it.Status.Phase != InstancePhase.Stopped).Select(it => it.Spec);

    public void PowerOff()
    {
        (IsPowered, Dean) = (false, new DeanMachine(Dean.Share, []));
        Disk.Restart();
        foreach (var (id, (spec, status, _)) in _processes.ToList())
        {
            // The launcher keeps results across a reboot, and the files of containers.
            var isKept = Layers.ContainsKey(id)
                ? status.Phase is InstancePhase.Exited or InstancePhase.Failed
                : spec.Job && status.Phase == InstancePhase.Exited;
            if (isKept)
                continue;
            (status.Phase, status.Pid) = (InstancePhase.Stopped, 0);
            if (!Layers.ContainsKey(id))
                _processes.Remove(id);
        }
    }

    /// <summary>What the launcher does when the machine shuts down, while the daemon still runs.</summary>
    public void BeginShutdown()
    {
        Refusal = "The machine is shutting down.";
        foreach (var process in _processes.Values)
            process.Status.Phase = InstancePhase.Stopping;
    }

    public void CountCalls(string id, int finished, int failed)
    {
        var calls = _calls[id] = _calls.GetValueOrDefault(id) ?? new();
        calls.Finished += finished;
        calls.Failed += failed;
    }

    /// <summary>What the launcher does when it closes a copy.</summary>
    public void KillUsersOf(string owner)
    {
        foreach (var process in _processes.Values.Where(it => it.Spec.VolumeOwners.Contains(owner)))
            (process.Status.Phase, process.Status.Pid) = (InstancePhase.Stopped, 0);
    }

    /// <summary>As in <see cref="DeanReport.Level"/>.</summary>
    public uint Level { get; set; } = Contracts.ProtocolVersion.Current;

    public void PowerOn() => IsPowered = true;

    public DeanReport Report(Instant now)
    {
        var inventory = new NodeInventory
        {
            Name = Name,
            Rack = $"r{number % 2}",
            CpuMillis = 4_000,
            MemoryBytes = MemoryBytes,
        };
        inventory.Attributes.Add(Attributes);
        inventory.DiskBytes = 100L << 30;
        inventory.DiskFreeBytes = (long)(FreeDiskPercent * (1L << 30));
        var report = Dean.Report(inventory).Clone();
        report.SentTicks = now.Ticks;
        report.Level = Level;
        foreach (var instance in report.Instances)
            instance.Calls = _calls.GetValueOrDefault(instance.Status.Id)?.Clone();
        report.Views.AddRange(
            Dean.Duties.Watch.Select(service =>
                RolloutWitness.ViewOf(service, Calls.Contains(service) ? OffersOf(service) : null)
            )
        );
        report.Volumes.AddRange(Volumes.Select(Disk.Describe));
        report.Fetched.Add(Dean.Duties.Fetch.Where(_ => !IsFetchStuck).ToDictionary(sum => sum, _ => ""));
        report.Moves = Disk.Report();
        report.Replicas.AddRange(Dean.Replicas);
        report.Followed.AddRange(Calls);
        report.Surveyed.Add(Dean.Duties.Survey.ToDictionary(path => path, FilledPaths.Contains));
        report.Prepared.Add(
            Dean.Duties.Prepare.ToDictionary(
                it => it.Key,
                it => DiskProblem ?? (Lacks.Contains(it.Value) ? "No such program." : "")
            )
        );
        return report;

        IEnumerable<Staging> OffersOf(string service) =>
            Offers.Where(it => ServiceNames.ApiOf(it.Instance) == service).Select(it => it.Staging);
    }

    /// <summary>What the dean's driver does with a share. False if the share is outdated.</summary>
    public bool TryTake(Share offer, Signatures signatures)
    {
        var before = Dean.Share ?? new DeanShare(new StoredShare(), []);
        if (before.Take(offer, signatures) is not { } share)
            return false;
        Dean.Share = DiskProblem is null ? share : share.RefuseNew(before, DiskProblem);
        Disk.Duties = Dean.Duties.Moves;
        SharesTaken++;
        return true;
    }

    public void ExtendLease(string id, Instant until)
    {
        if (_processes.TryGetValue(id, out var process))
            _processes[id] = process with { Lease = Instant.Max(until, process.Lease) };
    }

    /// <summary>The instances that may run under a lease now.</summary>
    public IEnumerable<InstanceStatus> LeaseHolders(Instant now) =>
        _processes
            .Values.Where(it => it.Lease > now && it.Status.Phase != InstancePhase.Stopped)
            .Select(it => it.Status);

    public void Step(Instant now)
    {
        foreach (var (spec, status, lease) in _processes.Values)
        {
            var (program, isCalled) = (
                ProgramOf(spec),
                Offers.Exists(it =>
                    it.Staging.Id == spec.Id && it.Staging.Stage is TrafficStage.Active or TrafficStage.Trial
                )
            );
            var wasStopped = status.Phase == InstancePhase.Stopped;
            status.Restarts += status.Phase == InstancePhase.Backoff ? 1 : 0;
            if (isCalled && program is "fail" or "freeze")
                _calls[spec.Id] =
                    program == "fail" ? new() { Finished = 30, Failed = 10 } : new() { Finished = 30, Open = 4 };
            var service = ServiceNames.ApiOf(spec.Instance);
            if (Crashes.Contains(service) || (program == "late" && HasRunFor(status.Pid, TimeSpan.FromSeconds(8), now)))
                program = "crash";
            status.HasOwnFiles = WritesFiles.Contains(service);
            status.LastExit = program == "crash" ? "exit code 3" : status.LastExit;
            (status.Phase, status.Pid) = status.Phase switch
            {
                InstancePhase.Stopping when IgnoresStop && (!spec.Exclusive || lease > now) => (
                    InstancePhase.Stopping,
                    status.Pid
                ),
                InstancePhase.Stopping or InstancePhase.Stopped => (InstancePhase.Stopped, 0),
                _ when spec.Exclusive && lease <= now => (InstancePhase.NoLease, 0),
                _ when program == "quit" => (InstancePhase.Exited, 0),
                _ when program == "crash" && spec is { Container.LikeDocker: true, Restart: RestartPolicy.Never } => (
                    InstancePhase.Failed,
                    0
                ),
                _ when program == "crash" => (spec.Job ? InstancePhase.Failed : InstancePhase.Backoff, 0),
                _ when status.Pid == 0 => (InstancePhase.Starting, (number * 100_000) + ++_pids),
                _ when FailsChecks.Contains(service) => (
                    status.Phase == InstancePhase.Serving ? InstancePhase.Unhealthy : status.Phase,
                    status.Pid
                ),
                _ when spec.Id == Sick || Frozen.Contains(status.Pid) => (InstancePhase.Unhealthy, status.Pid),
                _ when program == "stun" && HasRunFor(status.Pid, TimeSpan.FromSeconds(26), now) => (
                    InstancePhase.Unhealthy,
                    status.Pid
                ),
                _ when program == "hang" => (InstancePhase.Starting, status.Pid),
                _ when program == "sicken" && (isCalled || status.Phase == InstancePhase.Unhealthy) => (
                    InstancePhase.Unhealthy,
                    status.Pid
                ),
                _ => (InstancePhase.Serving, status.Pid),
            };
            if (spec.WatchedStorage.Count > 0 && status.StorageChange != StorageChange.Made && !wasStopped)
                status.StorageChange = FindStorageChange(spec, status);
            var isSuspect =
                Suspects.Contains(service)
                || (program == "stun" && HasRunFor(status.Pid, TimeSpan.FromSeconds(16), now));
            status.StartWithinMs = status.Phase == InstancePhase.Starting ? spec.Check?.StartPeriodMs ?? 0 : 0;
            status.KeepsFiles = status.Phase == InstancePhase.Stopped && Layers.ContainsKey(spec.Id);
            status.Suspect = isSuspect && status.Phase == InstancePhase.Serving;
        }
        Dean.Statuses = [.. _processes.Values.Select(it => it.Status.Clone())];
        var (starts, stops) = Dean.Step(now);
        Dean.TakeDiscards(now).ForEach(id => Layers.Remove(id));
        var sidecars = _processes
            .Values.Select(it => it.Status)
            .Where(it => stops.Contains(it.Beside) && it.Phase < InstancePhase.Stopping);
        foreach (var status in sidecars.Union(stops.Select(id => _processes[id].Status)).ToList())
        {
            Stopping?.Invoke(status);
            status.Phase = InstancePhase.Stopping;
        }
        foreach (var spec in starts)
        {
            StartRequests++;
            Starting?.Invoke(spec);
            var refusal =
                ProgramOf(spec) == "missing" || Lacks.Contains(spec.Command[0].Parts[0].Literal)
                    ? "No such program."
                    : Refusal;
            if (spec.VolumeOwners.Any(Disk.Seals.ContainsKey))
                refusal = "Its volumes are sealed.";
            if (refusal.Length == 0)
                _processes[spec.Id] = (
                    spec,
                    new InstanceStatus
                    {
                        Id = spec.Id,
                        Instance = spec.Instance,
                        Index = spec.Index,
                        Ports = { spec.Ports.ToDictionary(port => port.Name, port => port.Number) },
                    },
                    Instant.Zero
                );
            if (refusal.Length == 0)
            {
                StartLayer(spec);
                _processes[spec.Id].Status.Beside = spec.Beside?.Id ?? "";
                _processes[spec.Id].Status.WrittenPaths.AddRange(spec.WrittenPaths());
                _processes[spec.Id].Status.WrittenVolumes.AddRange(spec.WrittenVolumes.Select(id => $"{id}"));
            }
            Volumes.UnionWith(spec.AllVolumes.Where(_ => refusal.Length == 0).Select(volume => $"{spec.IdOf(volume)}"));
            Dean.Started(spec.Id, refusal, now);
        }
        foreach (var spec in Dean.WithNewFiles)
            _processes[spec.Id].Status.FilesDigest = spec.FilesDigest;
    }

    private void StartLayer(InstanceSpec spec)
    {
        if (spec is not { Container.LikeDocker: true, Job: false })
            return;
        if (Layers.Remove(spec.Continues, out var starts))
        {
            Assert.Equal(InstancePhase.Stopped, _processes[spec.Continues].Status.Phase);
            Layers[spec.Id] = starts;
        }
        Layers[spec.Id] = Layers.GetValueOrDefault(spec.Id) + 1;
    }

    private bool HasRunFor(int pid, TimeSpan time, Instant now) =>
        pid != 0 && !_startedAt.TryAdd(pid, now) && now - _startedAt[pid] >= time;

    private static string ProgramOf(InstanceSpec spec) => spec.Command[0].Parts[0].Literal.TrimStart('/');
}
