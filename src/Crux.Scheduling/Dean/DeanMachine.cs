using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Machines.Registry;

namespace Crux.Scheduling.Dean;

/// <summary>Compares what a node should run with what picket runs, and says what to start and stop. It does no IO.</summary>
/// <param name="share">Null if the node has none on disk. Then no running instance is stopped before proctor has sent one.</param>
public sealed class DeanMachine(DeanShare? share, IReadOnlyList<WantedInstance> local)
{
    /// <summary>How long after a request picket's list may still lack its effect, and how long after a failure it is repeated.</summary>
    public static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(2);

    /// <summary>How long after the daemon's start a single worker waits for proctor to say that it has not started elsewhere.</summary>
    public static readonly TimeSpan ConfirmationWait = TimeSpan.FromSeconds(15);

    /// <summary>Stopped instances in a report, for <c>crux ps --all</c>.</summary>
    private const int MaxStoppedReported = 32;

    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMinutes(1);

    private readonly Dictionary<string, Attempt> _starts = [];
    private readonly Dictionary<string, Instant> _stops = [];
    private readonly PortHolds _ports = new();
    private readonly PathHolds _paths = new();

    /// <summary>By id, what each instance waits for whose port or path is held.</summary>
    private Dictionary<string, string> _held = [];

    // A job in the share from disk may have finished on another node since, so it waits for proctor's next share.
    private readonly DeanShare? _fromDisk = share;

    private Instant? _firstStep;

    public DeanShare? Share { get; set; } = share;

    /// <summary>Picket's newest list.</summary>
    public IReadOnlyList<InstanceStatus> Statuses { get; set; } = [];

    /// <summary>The node's copies of replicated folders.</summary>
    public IReadOnlyList<ReplicaView> Replicas { get; set; } = [];

    /// <summary>Whether a request is open, and <see cref="Step"/> must be called again even if nothing changes.</summary>
    public bool HasRequests => _starts.Count + _stops.Count + _held.Count > 0 || WithNewFiles.Any();

    /// <summary>The running instances whose files picket has yet to get.</summary>
    public IEnumerable<InstanceSpec> WithNewFiles =>
        from instance in Wanted
        join status in Live on instance.Spec.Id equals status.Id
        where status.FilesDigest != instance.Spec.FilesDigest
        select instance.Spec;

    private IEnumerable<WantedInstance> Wanted =>
        local.Concat(Share?.Stored.Assignments.Select(it => new WantedInstance(it.Spec, it.Assignment)) ?? []);

    private IEnumerable<InstanceStatus> Live => Statuses.Where(status => status.Phase != InstancePhase.Stopped);

    public Duties Duties => Share?.Stored.Duties ?? new();

    /// <summary>The checksums that must stay in the node's cache.</summary>
    public IEnumerable<string> Needed =>
        Wanted
            .SelectMany(instance => ListedService.ChecksumsOf(instance.Spec))
            .Concat(Duties.Keep)
            .Concat(Duties.Fetch);

    /// <summary>Which calls each instance of a list gets, the newest first. One that is being stopped gets none.</summary>
    public List<(string Instance, Staging Staging)> Stages()
    {
        var assigned = (Share?.Stored.Assignments ?? [])
            .OrderByDescending(it => (it.Assignment.Epoch, it.Assignment.Serial))
            .Select(it => (it.Spec, Traffic: Duties.Traffic.GetValueOrDefault(it.Spec.Id)))
            .ToList();
        var leaving = Live.Where(status => Share is not null && !LocalIds.Owns(status.Id))
            .ExceptBy(assigned.Select(it => it.Spec.Id), status => status.Id);
        return
        [
            .. assigned.Select(it =>
                (it.Spec.Instance, new Staging(it.Spec.Id, Assignments.StageOf(it.Traffic), it.Traffic?.Share ?? 0))
            ),
            .. leaving.Select(status => (status.Instance, new Staging(status.Id, TrafficStage.Retiring))),
        ];
    }

    public bool IsWanted(string id) => Wanted.Any(instance => instance.Spec.Id == id);

    /// <summary>The requests to make now. The driver reports the end of each start with <see cref="Started"/>.</summary>
    public (List<InstanceSpec> Starts, List<string> Stops) Step(Instant now)
    {
        _firstStep ??= now;
        var wanted = Wanted.Where(it => it.Assignment?.Result is null).ToDictionary(instance => instance.Spec.Id);
        var live = Live.ToDictionary(status => status.Id);
        foreach (
            var (id, _) in _starts
                .Where(it => !it.Value.IsRunning && (live.ContainsKey(it.Key) || !wanted.ContainsKey(it.Key)))
                .ToList()
        )
            _starts.Remove(id);
        foreach (var (id, _) in _stops.Where(it => it.Value <= now).ToList())
            _stops.Remove(id);

        var leaving = live
            .Values.Where(status => !wanted.ContainsKey(status.Id) && (Share is not null || LocalIds.Owns(status.Id)))
            .ToList();
        // The launcher stops a sidecar by itself, once the connections of its main instance have ended.
        var stops = leaving
            .Where(status =>
                status.Beside.Length == 0 || wanted.ContainsKey(status.Beside) || !live.ContainsKey(status.Beside)
            )
            .Where(status => status.Phase != InstancePhase.Stopping && _stops.TryAdd(status.Id, now + RetryDelay))
            .Select(status => status.Id)
            .ToList();
        _ports.Take(Statuses, now);
        _paths.Take(live, wanted.ContainsKey, now);
        _held = wanted
            .Values.Where(instance => !live.ContainsKey(instance.Spec.Id))
            .Select(instance =>
                (
                    instance.Spec.Id,
                    Obstacle: _ports.FindObstacle(instance.Spec, Duties.Listed, now)
                        ?? _paths.FindObstacle(instance.Spec)
                        ?? FindUnconfirmed(instance, now)
                )
            )
            .Where(it => it.Obstacle is not null)
            .ToDictionary(it => it.Id, it => it.Obstacle!);
        var heldPorts = leaving.SelectMany(status => status.Ports.Values).ToHashSet();
        var starts = wanted
            .Values.Where(instance =>
                !live.ContainsKey(instance.Spec.Id)
                && (!_starts.TryGetValue(instance.Spec.Id, out var attempt) || attempt.RetryAt <= now)
            )
            .Where(instance =>
                !instance.Spec.Ports.Any(port =>
                    heldPorts.Contains(instance.Spec.PrivateNetwork ? port.Published : port.Number)
                )
            )
            .Where(instance => FindUnmet(instance) is null && !live.ContainsKey(instance.Spec.Continues))
            .Where(instance => !instance.Spec.Job || !ReferenceEquals(Share, _fromDisk))
            .Where(instance =>
                instance.Spec is { Volumes.Count: 0, StopFirst: false }
                || !leaving.Exists(status =>
                    status.Index == instance.Spec.Index
                    && ServiceNames.ApiOf(status.Instance) == instance.Assignment?.Service
                )
            )
            .Select(instance => instance.Spec)
            .ToList();
        foreach (var spec in starts)
        {
            _starts[spec.Id] = _starts.GetValueOrDefault(spec.Id, new Attempt()) with { RetryAt = Instant.Never };
            _paths.BeginStart(spec);
        }
        return (starts, stops);
    }

    /// <summary>The stopped containers whose files picket must delete now. Call it after <see cref="Step"/>.</summary>
    public List<string> TakeDiscards(Instant now) =>
        [
            .. Statuses
                .Where(status => status.KeepsFiles && Duties.Discard.Contains(status.Id))
                .Select(status => status.Id)
                .Where(id => !Wanted.Any(it => it.Spec.Id == id || it.Spec.Continues == id))
                .Where(id => _stops.TryAdd(id, now + RetryDelay)),
        ];

    /// <param name="refusal">Why the instance could not be started; empty if it was.</param>
    /// <param name="mayPass">Whether the cause is outside this node, such as an election or a failed download.</param>
    public void Started(string id, string refusal, Instant now, bool mayPass = false)
    {
        var delay =
            refusal.Length == 0
                ? RetryDelay
                : TimeSpan.FromTicks(Math.Clamp(2 * _starts[id].Delay.Ticks, RetryDelay.Ticks, MaxRetryDelay.Ticks));
        _starts[id] = new Attempt(now + delay, delay, refusal, mayPass);
        _paths.EndStart(id, now + RetryDelay);
    }

    /// <summary>The part of the node's report that this machine knows.</summary>
    public DeanReport Report(NodeInventory inventory) =>
        new()
        {
            Inventory = inventory,
            Epoch = Share?.Stored.Epoch ?? 0,
            StoreId = Share?.Stored.StoreId ?? 0,
            Restarted = Share is not null && ReferenceEquals(Share, _fromDisk),
            Instances = { Report() },
        };

    /// <summary>Everything that the node runs, should run, refuses, or has recently stopped.</summary>
    public List<InstanceReport> Report()
    {
        var statuses = Statuses.ToDictionary(status => status.Id);
        var reports = new List<InstanceReport>();
        foreach (var instance in Wanted)
        {
            var (spec, refusal) = (instance.Spec, _starts.GetValueOrDefault(instance.Spec.Id)?.Refusal ?? "");
            statuses.Remove(spec.Id, out var status);
            status = instance.CarriedStatus ?? status;
            var isStarted = status is { Phase: not InstancePhase.Stopped };
            reports.Add(
                new InstanceReport
                {
                    Status = isStarted
                        ? status
                        : new InstanceStatus
                        {
                            Id = spec.Id,
                            Instance = spec.Instance,
                            Index = spec.Index,
                            Reason = refusal.Length > 0 ? refusal : FindUnmet(instance) ?? PendingReason(spec),
                        },
                    Started = isStarted,
                    Assignment = instance.Assignment,
                    Refusal = isStarted || MayPass(spec.Id, hasRunHere: status is not null) ? "" : refusal,
                    Local = instance.Assignment is null,
                    Traffic = Duties.Traffic.GetValueOrDefault(spec.Id),
                }
            );
        }
        reports.AddRange(
            (Share?.Refused ?? []).Select(it => new InstanceReport
            {
                Status = new InstanceStatus { Id = it.Assignment.Id, Instance = it.Assignment.Service },
                Refusal = it.Reason,
            })
        );
        var others = statuses.Values.ToLookup(status => status.Phase == InstancePhase.Stopped);
        var stopped = others[true].OrderByDescending(status => status.StartedUnixMs).ToList();
        reports.AddRange(
            others[false]
                .Concat(
                    stopped
                        .DistinctBy(status => ServiceNames.ApiOf(status.Instance))
                        .UnionBy(stopped, status => status.Id)
                        .Take(MaxStoppedReported)
                        // Only proctor says what becomes of their files.
                        .UnionBy(stopped.Where(status => status.KeepsFiles), status => status.Id)
                )
                .Select(status => new InstanceReport
                {
                    Status = status,
                    Started = true,
                    Local = LocalIds.Owns(status.Id),
                })
        );
        return reports;
    }

    // A machine that is shutting down, or whose launcher is restarting, must keep its share: proctor would take a refused instance away.
    private bool MayPass(string id, bool hasRunHere) =>
        _starts.GetValueOrDefault(id) is { } attempt
        && (hasRunHere || attempt.MayPass)
        && attempt.Delay < MaxRetryDelay;

    private static string PendingReason(InstanceSpec spec) => spec.Artifact.Length > 0 ? "fetching its files" : "";

    private string? FindUnmet(WantedInstance instance) =>
        _held.GetValueOrDefault(instance.Spec.Id)
        ?? FindClosedCopy(instance.Spec)
        ?? (instance.Spec.Beside is { } beside ? FindUnmetOfSidecar(instance.Spec, beside) : FindUnmetAfter(instance));

    // After a long outage it runs elsewhere. The wait has a limit, because without a majority there is no proctor.
    private string? FindUnconfirmed(WantedInstance instance, Instant now) =>
        instance is { Assignment.AwaitsNode: true, Spec.StopFirst: true }
        && ReferenceEquals(Share, _fromDisk)
        && now < _firstStep + ConfirmationWait
            ? "waits for the scheduler to confirm that it belongs here"
            : null;

    // As after a reboot, when the other node may have taken over.
    private string? FindClosedCopy(InstanceSpec spec) =>
        spec
            .ReplicatedOwners.Where(owner =>
                !Replicas.Any(it => it.Owner == owner && it is { Ready: true, Frozen: false })
            )
            .Select(owner => $"waits for this node's copy of {HordeNames.LocalOf(owner)} to open")
            .FirstOrDefault();

    private string? FindUnmetOfSidecar(InstanceSpec spec, BesideSpec beside)
    {
        if (
            !Statuses.Any(status =>
                status.Id == beside.Id
                && status.Phase is not (InstancePhase.Stopping or InstancePhase.Stopped or InstancePhase.NoLease)
            )
        )
            return $"waits for {beside.Service}.{spec.Index} to start";
        // Both would have the same ports.
        var isReplacing = Live.Any(it =>
            it.Beside == beside.Id
            && it.Id != spec.Id
            && ServiceNames.ApiOf(it.Instance) == ServiceNames.ApiOf(spec.Instance)
        );
        return isReplacing ? "waits for its old instance to exit" : null;
    }

    private string? FindUnmetAfter(WantedInstance instance) =>
        instance
            .After.Where(it =>
                Statuses.Count(status =>
                    status.Phase is InstancePhase.Serving or InstancePhase.Exited
                    && ServiceNames.ApiOf(status.Instance) == it.Service
                ) < it.Count
            )
            .Select(it => $"waits for {it.Count} of {it.Service} to serve")
            .FirstOrDefault();

    private sealed record Attempt(
        Instant RetryAt = default,
        TimeSpan Delay = default,
        string Refusal = "",
        bool MayPass = false
    )
    {
        public bool IsRunning => RetryAt == Instant.Never;
    }
}
