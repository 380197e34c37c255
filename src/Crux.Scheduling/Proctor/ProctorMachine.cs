using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Machines.Registry;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Leases;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Rollouts;
using Crux.Scheduling.Services;
using Crux.Scheduling.Volumes;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Scheduling.Proctor;

/// <summary>
/// Proctor's decisions during one epoch: it takes intent and deans' reports, and gives shares, leases and changes to rollouts. It does no IO.
/// A new proctor learns the present placement from the deans.
/// </summary>
internal sealed class ProctorMachine(ulong epoch, IntentSnapshot intent, Signatures signatures, Instant began, Func<Instant, long> unixMsOf)
{
    /// <summary>How long a node may be away before its instances are placed elsewhere. A restart of its daemon takes less.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>The same for a node that the flock sees alive: its daemon is probably still starting.</summary>
    public static readonly TimeSpan MemberGrace = TimeSpan.FromSeconds(30);

    /// <summary>How many instances a rebalance moves at a time.</summary>
    private const int MaxRebalanceMoves = 4;

    private readonly SortedDictionary<NodeId, NodeRecord> _nodes = [];
    private readonly LeaseBook _leases = new(epoch == 1 ? began : began + LeaseBook.Expiry);
    private readonly RefusalBook _refusals = new();
    private readonly EnvoyBoard _envoys = new();
    private readonly Instant _began = began;
    private Instant _lastArrival = began;
    private Instant _nextStep = began;
    private ulong _serial;
    private ulong _generation;

    public ulong Epoch => epoch;

    public IntentSnapshot Intent
    {
        get;
        set => (field, _nextStep) = (value, Instant.Zero);
    } = intent;

    /// <summary>True at first, until the deans have had time to say what they run.</summary>
    public bool IsHolding { get; private set; } = true;

    public IReadOnlyCollection<NodeRecord> Nodes => _nodes.Values;

    /// <summary>The versions that follow from <see cref="Intent"/>.</summary>
    public Catalog Catalog => field = ReferenceEquals(field?.Intent, Intent) ? field : new Catalog(Intent, signatures);

    public RolloutBoard Rollouts { get; } = new(unixMsOf);

    /// <summary>What the last step wants stored; null if nothing.</summary>
    public InfoTransaction? Transaction { get; private set; }

    public IEnumerable<VolumeState> Volumes => new VolumeBook(Intent, _nodes).Describe();

    /// <summary>When <see cref="Step"/> has something to do even if nothing changes.</summary>
    public Instant NextStep => _nextStep;

    /// <summary>The intent of the last step.</summary>
    public IntentSnapshot Planned { get; private set; } = new();

    /// <summary>The revision up to which every request has been taken into its rollout and planned.</summary>
    public long TakenRevision { get; private set; }

    /// <summary>What the last step found for each service.</summary>
    public IReadOnlyList<ServiceStep> Services { get; private set; } = [];

    /// <summary>Whether the rebalance of <see cref="Planned"/> has nothing left to do.</summary>
    public bool IsBalanced { get; private set; }

    /// <summary>Takes a dean's report, and returns the ids of the instances that get a lease.</summary>
    public List<string> Receive(NodeId from, DeanReport report, Instant now)
    {
        if (!_nodes.TryGetValue(from, out var node))
        {
            // What it runs stays assigned to it; the next step stops what has been replaced meanwhile.
            _nodes[from] = node = new NodeRecord(from) { AwaySince = now };
            _lastArrival = now;
            foreach (var instance in report.Instances.Where(instance => instance.Assignment is not null))
                node.Assign(instance.Assignment, instance.Traffic);
        }
        if (node.Take(report) || node.AwaySince is not null)
            _nextStep = now;
        node.IsShareDue |= node.AwaySince is not null;
        node.AwaySince = null;
        return _leases.Grant(node, now);
    }

    public void ChangeEnvoys(Action<EnvoyBoard> change)
    {
        change(_envoys);
        _nextStep = Instant.Zero;
    }

    public void Disconnected(NodeId from, Instant now)
    {
        if (_nodes.TryGetValue(from, out var node))
            (node.AwaySince, _nextStep) = (node.AwaySince ?? now, now);
    }

    /// <summary>Plans if anything has changed, and returns the shares to send.</summary>
    /// <param name="members">How many nodes the flock sees alive.</param>
    public List<(NodeId Node, Share Share)> Step(Instant now, int members, Func<NodeId, bool> isAlive)
    {
        if (now < _nextStep)
            return [];
        foreach (var lost in _nodes.Values.Where(node => node.AwaySince + (isAlive(node.Id) ? MemberGrace : Grace) <= now).ToList())
            _nodes.Remove(lost.Id);
        IsHolding = IsHolding && ShouldHold(now, members);
        Reconcile(NoteRefusals(now), now);
        if (IsHolding)
            return [];
        _nextStep = _nodes.Values.Select(node => node.AwaySince + Grace ?? Instant.Never).Append(_refusals.NextExpiry(now)).Append(Rollouts.Due).Append(now + _envoys.Wait ?? Instant.Never)
            .Concat(Services.OfType<JobStep>().Select(job => now + job.Wait ?? Instant.Never)).Min();
        var (composer, shares) = (new ShareComposer(Catalog, Services), new List<(NodeId, Share)>());
        foreach (var node in _nodes.Values.Where(node => node.AwaySince is null))
        {
            if (composer.Take(node) is not { } share)
                continue;
            (share.Epoch, share.Generation) = (epoch, ++_generation);
            shares.Add((node.Id, share));
        }
        return shares;
    }

    /// <summary>The planner's input for <paramref name="wanted"/>, with the nodes and the placement as they are now.</summary>
    public PlanInput InputFor(IReadOnlyList<ListedService> wanted, Instant now)
    {
        var digests = wanted.ToDictionary(service => service.Name, service => service.Digest);
        var isOutdated = Instances().ToLookup(instance => instance.Assignment.Digest != digests.GetValueOrDefault(instance.Assignment.Service));
        return new PlanInput(
            [.. wanted.Select(service => IsIdle(service, now) ? service.Statement with { On = null, Min = 0, Max = 0 } : service.Statement).Select(Intent.Hordes.Map.Confine)],
            [.. _nodes.Values.Select(node => node.ForPlanner(Intent.Drains.ContainsKey(node.Id), Intent.Hordes.Map.AttributesOf(node.Id)))],
            [.. isOutdated[false].Concat(isOutdated[true]).Select(instance => instance.Slot)])
        {
            Outdated = isOutdated[true].DistinctBy(instance => instance.Slot).ExceptBy(isOutdated[false].Select(it => it.Slot), it => it.Slot).ToDictionary(it => it.Slot, it => it.Reserved),
            Unplanned = [.. isOutdated[true].Where(it => !digests.ContainsKey(it.Slot.Service) && Catalog.Services.GetValueOrDefault(it.Slot.Service) is { Effective: null }).Select(it => (it.Node, it.Reserved))],
            Refusals = _refusals.Active(now),
            Bound = new VolumeBook(Intent, _nodes).Bound,
        };
    }

    /// <summary>Whether it is a job between two runs, which reserves nothing.</summary>
    public bool IsIdle(ListedService service, Instant now) => service.IsJob && JobCalendar.CurrentOf(JobCalendar.Advance(service, Intent, unixMsOf(now)).Record) is null;

    /// <summary>All assignments, the newest first.</summary>
    public IEnumerable<PlacedInstance> Instances() => _nodes.Values
        .SelectMany(node => node.Instances)
        .OrderByDescending(instance => (instance.Assignment.Epoch, instance.Assignment.Serial));

    public bool Runs(NodeId node, string service) => _nodes.GetValueOrDefault(node)?.Assigned.Values.Any(assignment => assignment.Service == service) == true;

    public ILookup<string, string> Refusals(Instant now) => _refusals.Active(now).ToLookup(refusal => refusal.Service, refusal => refusal.Reason);

    // A later proctor always waits the grace: the last leader may only be restarting its daemon, and is in no view meanwhile.
    // In a large flock it also waits for as long as deans keep arriving.
    private bool ShouldHold(Instant now, int members) => _nodes.Count >= members
        ? epoch > 1 && now < _began + Grace
        : now < Instant.Max(_began + (epoch > 1 ? MemberGrace : Grace), _lastArrival + (Grace / 2));

    // Returns the digests that were refused.
    private HashSet<string> NoteRefusals(Instant now)
    {
        var digests = new HashSet<string>();
        foreach (var node in _nodes.Values)
        {
            foreach (var report in node.Report.Instances.Where(report => report.Refusal.Length > 0))
            {
                if (!node.Assigned.TryGetValue(report.Status.Id, out var assignment))
                    continue;
                node.Unassign(assignment);
                digests.Add(assignment.Digest);
                if (EffectiveOf(assignment.Service) is { } service && assignment.Digest == service.Digest)
                    _refusals.Note(assignment.Service, node.Id, service.Sources.ToRelease(), report.Refusal, now);
            }
        }
        _refusals.Forget(service => EffectiveOf(service)?.Sources.ToRelease(), now);
        return digests;

        ListedService? EffectiveOf(string service) => Catalog.Services.GetValueOrDefault(service)?.Effective;
    }

    private void Reconcile(HashSet<string> refused, Instant now)
    {
        var instances = Instances().ToLookup(instance => instance.Assignment.Service);
        var replacing = instances.Sum(service => service.Count() - service.DistinctBy(instance => instance.Assignment.Index).Count());
        // A rollout keeps its old instances where they are, so a rebalance waits for it.
        var isRolling = Catalog.Services.Values.Any(service => service.Record?.IsGuarded == true);
        var moves = Intent.Rebalance == 0 || isRolling ? 0 : Math.Max(0, MaxRebalanceMoves - replacing);
        var plans = Planner.Plan(InputFor([.. Catalog.Effective], now) with { MaxRebalanceMoves = moves });
        var volumes = new VolumeBook(Intent, _nodes);
        var isJob = FactsOf(plans, instances, refused, volumes, now).Select(facts => _envoys.Gate(facts, now)).ToLookup(facts => facts.Service.IsJob);
        var jobs = isJob[true].Select(facts => new JobStep(facts, unixMsOf(now))).ToList();
        (Planned, Services) = (Intent, [.. Rollouts.Step(Catalog, isJob[false], next => FindMisfit(next, instances[next.Name], now), IsHolding, now), .. jobs]);
        TakenRevision = Catalog.Services.Values.Any(service => service.HasRequest) ? TakenRevision : Intent.Revision;
        IsBalanced = !IsHolding && !isRolling && replacing == 0 && plans.All(plan => plan.Rebalanced == 0);
        if (IsHolding)
            return;
        // The instances of a list that this daemon can't read are left as they are.
        var unlisted = instances.Where(service => !Catalog.Services.ContainsKey(service.Key)).SelectMany(service => service)
            .Where(instance => Intent.Lists.GetValueOrDefault(instance.Assignment.List)?.Problem is null);
        foreach (var stop in Services.SelectMany(service => service.Stops).Concat(unlisted))
            _nodes[stop.Node].Unassign(stop.Assignment);
        foreach (var service in Services)
        {
            service.Stages.ForEach(it => _nodes[it.Instance.Node].SetTraffic(it.Instance.Assignment, TrafficOf(it.Stage, service.Plan)));
            service.Starts.ForEach(it => _nodes[it.Slot.Node].Assign(NewAssignment(it.Version, it.Slot.Index), TrafficOf(it.Stage, service.Plan)));
        }
        var ofEnvoys = _envoys.Conclude(Catalog, Runs, now);
        Transaction = Rollouts.Transaction ?? RolloutWrites.Of(Intent,
        [
            .. volumes.Writes(),
            .. ofEnvoys,
            .. jobs.Where(job => job.Change is not null).Select(job => (IntentKeys.Jobs + job.Service.Name, job.Change.ToByteArray())),
            .. JobCalendar.FindUnused(Intent).Select(key => (key, default(byte[]))),
        ]);

        static Traffic TrafficOf(TrafficStage stage, ServicePlan plan) => new() { Stage = (int)stage, Share = stage == TrafficStage.Trial ? 1.0 / (plan.Slots.Count + 1) : 0 };
    }

    private IEnumerable<ServiceFacts> FactsOf(IReadOnlyList<ServicePlan> plans, ILookup<string, PlacedInstance> instances, HashSet<string> refused, VolumeBook volumes, Instant now)
    {
        var wanted = plans.ToDictionary(plan => plan.Service.Name, plan => plan.Wanted);
        var live = _nodes.Values.SelectMany(node => node.Live).ToLookup(assignment => assignment.Service);
        var leaving = _nodes.Values.SelectMany(node => node.Leaving.Select(report => (report.Status, node.Id))).ToLookup(it => ServiceNames.ApiOf(it.Status.Instance));
        var refusals = _refusals.Active(now).ToLookup(refusal => refusal.Service);
        return
            from plan in plans
            let versions = Catalog.Services[plan.Service.Name]
            select new ServiceFacts(Intent, versions, plan, [.. instances[versions.Name]], _nodes)
            {
                Live = live[versions.Name],
                Volumes = volumes,
                Leaving = leaving[versions.Name].ToLookup(it => it.Status.Index, it => it.Id),
                Refusals = refusals[versions.Name].ToDictionary(refusal => refusal.Node, refusal => refusal.Reason),
                IsPreviousRefused = versions.Previous is { } previous && refused.Contains(previous.Digest),
                Unmet = FindUnmet(plan.Service, instances, wanted),
            };
    }

    // With the other requests, because one list may make room for a service by shrinking another.
    private string? FindMisfit(ListedService next, IEnumerable<PlacedInstance> instances, Instant now)
    {
        // Deans check too, but only after an instance that must stop first has stopped.
        if (instances.Any() && Catalog.Signatures.CheckService(next) is { } unsigned)
            return unsigned;
        var others = Catalog.Services.Values.Where(it => it.Name != next.Name).Select(it => it is { HasRequest: true, Requested.Problem: null } ? it.Requested : it.Effective);
        var input = InputFor([next, .. others.OfType<ListedService>()], now);
        return Fit.FindProblem(next, Planner.Plan(input).First(plan => plan.Service.Name == next.Name), input.Nodes, instances);
    }

    private string? FindUnmet(Service service, ILookup<string, PlacedInstance> instances, Dictionary<string, int> wanted)
    {
        foreach (var prerequisite in service.After)
        {
            if (Catalog.Services.GetValueOrDefault(prerequisite.Service)?.Requested.IsJob == true)
            {
                if (Intent.Jobs.GetValueOrDefault(prerequisite.Service)?.Succeeded == true)
                    continue;
                return $"the job {prerequisite.Service} to succeed";
            }
            var needed = prerequisite.Needed(wanted.GetValueOrDefault(prerequisite.Service));
            var ready = instances[prerequisite.Service].Where(instance => instance.IsReady).DistinctBy(instance => instance.Assignment.Index).Count();
            if (ready < needed)
                return $"{needed} of {prerequisite.Service} to serve ({(wanted.ContainsKey(prerequisite.Service) ? $"{ready} so far" : "no list runs it")})";
        }
        return null;
    }

    private Assignment NewAssignment(ListedService service, int index) => new()
    {
        List = service.List,
        Service = service.Name,
        Index = index,
        Epoch = epoch,
        Serial = ++_serial,
        Digest = service.Digest,
        Restart = Intent.Restarts.GetValueOrDefault(service.Name),
        Exclusive = service.Statement.Program.IsExclusive,
        FixedPorts = { service.Statement.Program.FixedPorts },
        CpuMillis = service.Statement.Program.CpuMillis,
        MemoryBytes = service.Statement.Program.MemoryBytes,
        Volumes = { service.Statement.Program.Volumes.Select(volume => volume.Name) },
        Run = service.IsJob ? Intent.Jobs[service.Name].Runs[0].StartedUnixMs : 0,
    };
}
