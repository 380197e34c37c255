using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Placement.Lists;
using Google.Protobuf;

namespace Crux.Placement.Proctor;

/// <summary>
/// Proctor's decisions during one epoch: it takes intent and deans' reports, and gives shares and leases. It does no IO and stores nothing.
/// A new proctor learns the present placement from the deans.
/// </summary>
internal sealed class ProctorMachine(ulong epoch, Intent intent, Instant began)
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
    private readonly Instant _began = began;
    private Instant _lastArrival = began;
    private Instant _nextStep = began;
    private ulong _serial;
    private ulong _generation;

    public ulong Epoch => epoch;

    public Intent Intent
    {
        get;
        set => (field, _nextStep) = (value, Instant.Zero);
    } = intent;

    /// <summary>True at first, until the deans have had time to say what they run.</summary>
    public bool IsHolding { get; private set; } = true;

    public IReadOnlyCollection<NodeRecord> Nodes => _nodes.Values;

    /// <summary>The intent of the last step.</summary>
    public Intent Planned { get; private set; } = new();

    /// <summary>What the last step found for each service.</summary>
    public IReadOnlyList<Reconciler> Services { get; private set; } = [];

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
                node.Assign(instance.Assignment);
        }
        if (node.Take(report) || node.AwaySince is not null)
            _nextStep = now;
        node.IsShareDue |= node.AwaySince is not null;
        node.AwaySince = null;
        return _leases.Grant(node, now);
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
        var listed = Intent.Services.ToDictionary(service => service.Name);
        NoteRefusals(listed, now);
        Reconcile(listed, now);
        if (IsHolding)
            return [];
        _nextStep = _nodes.Values.Select(node => node.AwaySince + Grace ?? Instant.Never).Append(_refusals.NextExpiry(now)).Min();
        return [.. _nodes.Values.Where(node => node is { IsShareDue: true, AwaySince: null }).Select(node => (node.Id, TakeShare(node, listed)))];
    }

    /// <summary>The planner's input for <paramref name="wanted"/>, with the nodes and the placement as they are now.</summary>
    public PlanInput InputFor(Intent wanted, Instant now)
    {
        var digests = wanted.Services.ToDictionary(service => service.Name, service => service.Digest);
        var isOutdated = Instances().ToLookup(instance => instance.Assignment.Digest != digests.GetValueOrDefault(instance.Assignment.Service));
        return new PlanInput(
            [.. wanted.Services.Select(service => service.Statement)],
            [.. _nodes.Values.Select(node => node.ForPlanner(wanted.Drains.ContainsKey(node.Id)))],
            [.. isOutdated[false].Concat(isOutdated[true]).Select(instance => instance.Slot)])
        {
            Outdated = isOutdated[true].DistinctBy(instance => instance.Slot).ExceptBy(isOutdated[false].Select(it => it.Slot), it => it.Slot).ToDictionary(it => it.Slot, it => it.Reserved),
            Refusals = _refusals.Active(now),
        };
    }

    /// <summary>All assignments, the newest first.</summary>
    public IEnumerable<PlacedInstance> Instances() => _nodes.Values
        .SelectMany(node => node.Assigned.Select(it => new PlacedInstance(node.Id, it.Value, node.StateOf(it.Key))))
        .OrderByDescending(instance => (instance.Assignment.Epoch, instance.Assignment.Serial));

    public ILookup<string, string> Refusals(Instant now) => _refusals.Active(now).ToLookup(refusal => refusal.Service, refusal => refusal.Reason);

    // A later proctor always waits the grace: the last leader may only be restarting its daemon, and is in no view meanwhile.
    // In a large flock it also waits for as long as deans keep arriving.
    private bool ShouldHold(Instant now, int members) => _nodes.Count >= members
        ? epoch > 1 && now < _began + Grace
        : now < Instant.Max(_began + (epoch > 1 ? MemberGrace : Grace), _lastArrival + (Grace / 2));

    private void NoteRefusals(Dictionary<string, ListedService> listed, Instant now)
    {
        foreach (var node in _nodes.Values)
        {
            foreach (var report in node.Report.Instances.Where(report => report.Refusal.Length > 0))
            {
                if (!node.Assigned.TryGetValue(report.Status.Id, out var assignment))
                    continue;
                node.Unassign(assignment);
                if (assignment.Digest == listed.GetValueOrDefault(assignment.Service)?.Digest)
                    _refusals.Note(assignment.Service, node.Id, RevisionOf(assignment.Service), report.Refusal, now);
            }
        }
        _refusals.Forget(RevisionOf, now);

        long RevisionOf(string service) => listed.TryGetValue(service, out var found) ? Intent.Lists[found.List].Revision : 0;
    }

    private void Reconcile(Dictionary<string, ListedService> listed, Instant now)
    {
        var instances = Instances().ToLookup(instance => instance.Assignment.Service);
        var replacing = instances.Sum(service => service.Count() - service.DistinctBy(instance => instance.Assignment.Index).Count());
        var moves = Intent.Rebalance == 0 ? 0 : Math.Max(0, MaxRebalanceMoves - replacing);
        var plans = Planner.Plan(InputFor(Intent, now) with { MaxRebalanceMoves = moves });
        var wanted = plans.ToDictionary(plan => plan.Service.Name, plan => plan.Wanted);
        var services = plans.Select(plan => new Reconciler(listed[plan.Service.Name], plan, Intent.Restarts.GetValueOrDefault(plan.Service.Name))).ToList();
        var live = _nodes.Values.SelectMany(node => node.Live).ToLookup(assignment => assignment.Service);
        var refusals = _refusals.Active(now).ToLookup(refusal => refusal.Service);
        foreach (var service in services)
        {
            var name = service.Service.Name;
            var refusedBy = refusals[name].ToDictionary(refusal => refusal.Node, refusal => refusal.Reason);
            service.Run(instances[name], live[name], FindUnmet(service.Plan.Service, instances, wanted), refusedBy, Intent.Drains.ContainsKey);
        }
        (Planned, Services) = (Intent, services);
        IsBalanced = !IsHolding && replacing == 0 && plans.All(plan => plan.Rebalanced == 0);
        if (IsHolding)
            return;
        // The instances of a list that this daemon can't read are left as they are.
        var unlisted = instances.Where(service => !listed.ContainsKey(service.Key)).SelectMany(service => service)
            .Where(instance => Intent.Lists.GetValueOrDefault(instance.Assignment.List)?.Problem is null);
        foreach (var stop in services.SelectMany(service => service.Stops).Concat(unlisted))
            _nodes[stop.Node].Unassign(stop.Assignment);
        foreach (var service in services)
            service.Starts.ForEach(slot => _nodes[slot.Node].Assign(NewAssignment(service.Service, slot.Index)));
    }

    private static string? FindUnmet(Service service, ILookup<string, PlacedInstance> instances, Dictionary<string, int> wanted)
    {
        foreach (var prerequisite in service.After)
        {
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
    };

    private Share TakeShare(NodeRecord node, Dictionary<string, ListedService> listed)
    {
        node.IsShareDue = false;
        var lists = node.Assigned.Where(it => node.Reported.GetValueOrDefault(it.Key)?.Assignment is null)
            .Select(it => listed.GetValueOrDefault(it.Value.Service)?.List).OfType<string>().Distinct();
        return new Share
        {
            Epoch = epoch,
            Generation = ++_generation,
            Assignments = { node.Assigned.Values },
            Lists = { lists.Select(list => UnsafeByteOperations.UnsafeWrap(Intent.Lists[list].Raw)) },
        };
    }
}
