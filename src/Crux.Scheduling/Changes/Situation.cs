using System.Collections.Immutable;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Healing;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Load;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Places;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Changes;

/// <summary>What proctor knows at one step, and the planner's input that follows from it.</summary>
public sealed record Situation(Catalog Catalog, NodeBook Book, RefusalBook Refusals, Instant Now, long NowUnixMs)
{
    private readonly Lazy<ListStorage>? _triedStorage;

    public IReadOnlyList<Absence> Absent { get; init; } = [];

    /// <summary>New nodes that take over the drain of a gone namesake, until group info has that.</summary>
    public IReadOnlySet<NodeId>? Draining { get; init; }

    public HealthBook Health { get; init; } = new();

    public Restraint Restraint { get; init; }

    /// <summary>For the services that follow their load.</summary>
    public IReadOnlyDictionary<string, ScaledCount> Counts { get; init; } =
        ImmutableDictionary<string, ScaledCount>.Empty;

    /// <summary>When the hold for missing nodes began; 0 if there is none.</summary>
    public long HeldSinceUnixMs { get; init; }

    /// <summary>Other hordes than the stored ones, for trying a change.</summary>
    public HordeBook? TriedHordes { get; init; }

    /// <summary>For a preview: the list that takes the place of the stored one.</summary>
    public AppliedList? TriedList
    {
        get;
        init
        {
            field = value;
            _triedStorage = new(() => Catalog.StorageOf(value));
        }
    }

    /// <summary>For a preview: the list that is tried, if it has or had the <c>ingress</c> statement.</summary>
    public AppliedList? TriedIngress { get; init; }

    /// <summary>For trying a change: the services whose exclusive instance the operator's request may move.</summary>
    public IReadOnlySet<string>? Movable { get; init; }

    /// <summary>For a preview: instances that count as stopped already.</summary>
    public IReadOnlySet<Slot>? Stopped { get; init; }

    public IntentSnapshot Intent => Catalog.Intent;

    /// <summary>The services that a list, a node or a binding knows of.</summary>
    public IEnumerable<string> Names =>
        Catalog
            .Services.Keys.Union(Book.Services)
            .Union(Intent.VolumeIds.Keys)
            .Union(Intent.ReplicaOwners.Keys)
            .Union(Intent.Places.Keys);

    public StorageFacts Storage => new(Catalog, Book, Absent, StorageOf, InputFor) { TriedList = TriedList };

    private HordeMap Hordes => (TriedHordes ?? Intent.Hordes).Map;

    /// <summary>What instances hold, one for each index.</summary>
    public static IEnumerable<Reservation> ReservedBy(IEnumerable<PlacedInstance> instances)
    {
        // The instances of one version hold the same, and mostly follow each other.
        var last = default(Assignment);
        var program = default(ProgramSettings);
        foreach (var instance in instances.DistinctBy(instance => instance.Assignment.Index))
        {
            if (program is null || !instance.Assignment.HoldsTheSameAs(last!))
                program = instance.Reserved;
            last = instance.Assignment;
            yield return new Reservation(instance.Node, program) { Index = instance.Assignment.Index };
        }
    }

    public List<PlanNode> PlanNodes() =>
        [.. Book.Nodes.Values.Select(node => node.ForPlanner(IsDraining(node.Id), Hordes.AttributesOf(node.Id)))];

    /// <summary>A table in which what runs has reserved its resources, so that no service can push out another.</summary>
    public PlanningTable NewTable(IReadOnlyList<PlanNode> nodes)
    {
        var table = new PlanningTable(nodes);
        foreach (var name in Book.Services)
            table.Reserve(name, ReservedBy(Book.InstancesOf(name)));
        // 'apart from' binds both services, whichever of them is planned first.
        var separated = Catalog
            .Effective.Where(service => service.Statement.ApartFrom.Count > 0)
            .SelectMany(service => service.Statement.ApartFrom.Append(service.Name));
        foreach (var name in separated.Distinct())
        {
            if (Catalog.Services.GetValueOrDefault(name)?.Effective is { } service)
                table.Declare(InputFor(service));
        }
        return table;
    }

    /// <summary>Plans these services in the order of their dependencies.</summary>
    /// <param name="inputOf">In place of <see cref="InputFor(ListedService)"/>.</param>
    public Dictionary<string, ServicePlan> PlanAll(
        PlanningTable table,
        IEnumerable<ListedService> services,
        Func<ListedService, ServiceInput>? inputOf = null
    )
    {
        inputOf ??= InputFor;
        var byName = services.ToDictionary(service => service.Name);
        var ordered = ServiceOrder.ForPlanning([.. byName.Values.Select(service => service.Statement)]);
        return ordered.ToDictionary(service => service.Name, service => table.Plan(inputOf(byName[service.Name])));
    }

    /// <summary>For each node that has an instance of one of these services, the first such service. An instance that is stopping counts.</summary>
    public Dictionary<NodeId, string> OccupantsAmong(IEnumerable<string> services)
    {
        var occupants = new Dictionary<NodeId, string>();
        foreach (
            var record in services.SelectMany(Book.RecordsOf).Where(it => it.Assignment is not null || it.IsLeaving)
        )
            occupants.TryAdd(record.Node, record.Service);
        return occupants;
    }

    public VolumeBook VolumesOf(string service) => new(service, Intent, Book, Absent);

    public MountBook MountsOf(ListedService service) => new(service, Catalog, Book);

    public ListStorage StorageOf(ListedService service) =>
        service.List == TriedList?.Name ? _triedStorage!.Value : Catalog.StorageOf(service.List);

    public ServiceInput InputFor(ListedService service)
    {
        var instances = Book.InstancesOf(service.Name).Where(it => Stopped?.Contains(it.Slot) != true).ToList();
        return InputFor(service, instances, VolumesOf(service.Name), MountsOf(service), new(service, Storage));
    }

    /// <param name="instances">The newest first.</param>
    public ServiceInput InputFor(
        ListedService service,
        IReadOnlyList<PlacedInstance> instances,
        VolumeBook volumes,
        MountBook mounts,
        NamedVolumeBook named
    )
    {
        var health = Health[service.Name];
        var failed = ListFailedReplacements(service, instances, health);
        var preferred = instances
            .OrderBy(it => (it.Assignment.Digest != service.Digest, failed.Contains(it.Assignment.Id), GivesWay(it)))
            .ToList();
        var outdated =
            preferred.Count == 0 || preferred[^1].Assignment.Digest == service.Digest
                ? []
                : preferred
                    .DistinctBy(instance => instance.Slot)
                    .Where(instance => instance.Assignment.Digest != service.Digest);
        var orders = Intent.StopOrders.Values.Where(order => order.Covers(service)).ToList();
        var ordered =
            orders.Count == 0
                ? []
                : instances.Where(instance => orders.Exists(order => order.Covers(instance.Node))).ToList();
        var pinned = preferred
            .Take(1)
            .Except(ordered)
            .Where(it => IsPinned(it, service) && !health.Moving.Contains(it.Slot))
            .ToList();
        var candidates = pinned.Count > 0 ? pinned : preferred;
        var input = new ServiceInput(
            Confine(StatementOf(service, named)),
            [.. ListWayBack(service, instances), .. candidates.Select(instance => instance.Slot)]
        )
        {
            Outdated = outdated.ToDictionary(instance => instance.Slot, instance => instance.Reserved),
            Refusals =
            [
                .. ListIngressNodes(service, instances).UnionBy(Refusals.Active(service.Name, Now), it => it.Node),
            ],
            Bound = [.. service.Statement.Program.Volumes.Count > 0 ? volumes.Bound : [], .. mounts.Bound],
            SharedPaths = mounts.FindSharedPaths(),
            Pinned = pinned.Select(instance => instance.Assignment.Index).ToHashSet(),
            NeedsReplicas = ReplicatedFolders.IsWantedBy(ListOf(service), service.Name),
            Avoided = health.Avoided,
            Favored =
                instances.Count == 0 ? Counts.GetValueOrDefault(service.Name)?.Node ?? FindLastNode(service) : null,
            Moving = health.Moving,
            Broken = ListBroken(instances, health),
            Expendable = ordered.Select(instance => instance.Node).ToHashSet(),
        };
        input = named.Restrict(input);
        var isWaking = service.Statement.Sleeps && instances.Count == 0;
        return isWaking ? input with { DespiteDrain = ListDrainedHomes(input) } : input;
    }

    /// <summary>A statement with the nodes and the quota of its horde.</summary>
    public Service Confine(Service statement) => Hordes.Confine(statement);

    /// <summary>Whether it is a job between two runs, which reserves nothing.</summary>
    public bool IsIdle(ListedService service)
    {
        if (!service.IsJob)
            return false;
        var intent = TriedList is null ? Intent : Intent.With(TriedList);
        var state = JobCalendar.Advance(service, intent, NowUnixMs, JobCalendar.MayBegin(service, Restraint));
        return JobCalendar.CurrentOf(state.Record) is null;
    }

    private AppliedList? ListOf(ListedService service) =>
        service.List == TriedList?.Name ? TriedList : Intent.Lists.GetValueOrDefault(service.List);

    // That node has the files of its containers.
    private NodeId? FindLastNode(ListedService service) =>
        Intent.Places.GetValueOrDefault(service.Name)?.Places.FirstOrDefault(it => it.Digest == service.Digest)
            is { } last
            ? PlaceRules.NodeOf(last)
            : null;

    // The planner keeps the first slot of an index that is allowed, so the instance stays where it is if the former node can't take it.
    private Slot[] ListWayBack(ListedService service, IReadOnlyList<PlacedInstance> instances)
    {
        if (PlaceRules.FindWayBack(service.Name, Intent.Places.GetValueOrDefault(service.Name), Intent) is not { } home)
            return [];
        var node = PlaceRules.NodeOf(home);
        var isOpen = Book.Nodes.GetValueOrDefault(node) is { AwaySince: null } && !IsDraining(node);
        return isOpen
            ? [new Slot(service.Name, instances is [var newest, ..] ? newest.Assignment.Index : 0, node)]
            : [];
    }

    private bool IsDraining(NodeId node) => Intent.Drains.ContainsKey(node) || Draining?.Contains(node) == true;

    // A drain leaves an instance running where its storage is, so one that was asleep must be able to wake there.
    private List<NodeId> ListDrainedHomes(ServiceInput input)
    {
        var homes = input.Home is { } home ? [home.Node] : input.Bound.Select(it => (NodeId?)it.Slot.Node);
        return [.. homes.OfType<NodeId>().Where(Intent.Drains.ContainsKey)];
    }

    // An instance that had its port before the ingress came keeps its node.
    private IEnumerable<(NodeId Node, string Reason)> ListIngressNodes(
        ListedService service,
        IReadOnlyList<PlacedInstance> instances
    )
    {
        var ingress = service.Statement.Program.FixedPorts.Any() ? (TriedIngress ?? Intent.IngressList)?.Ingress : null;
        if (ingress is null)
            return [];
        var lists = Intent.Lists.Values.Where(list => list.Name != TriedList?.Name).Append(TriedList);
        var ports = IngressPorts.Of(ingress, lists.OfType<AppliedList>());
        if (IngressPorts.FindTaken(ports, service.Statement.Program) is not { } port)
            return [];
        var holders = instances.Where(it => it.Assignment.FixedPorts.Contains(port)).Select(it => it.Node).ToHashSet();
        return PlanNodes()
            .Where(node => ingress.Includes(node) && !holders.Contains(node.Id))
            .Select(node => (node.Id, $"the ingress has port {port}"));
    }

    // A first start is no trouble. An instance on a node that is away may be dead, so one that is known to serve stays in its place.
    private static HashSet<int> ListBroken(IReadOnlyList<PlacedInstance> instances, ServiceHealth health)
    {
        var broken = instances.Where(IsBroken).Select(instance => instance.Assignment.Index).ToHashSet();
        if (broken.Count > 0)
            broken.ExceptWith(
                instances.Where(it => it.IsReady && !IsBroken(it)).Select(instance => instance.Assignment.Index)
            );
        return broken;

        bool IsBroken(PlacedInstance instance) =>
            health.Crashing.Contains(instance.Assignment.Id)
            || (
                !instance.IsReady && (InstanceStates.IsTroubled(instance.State) || instance.Report?.Status.Restarts > 0)
            );
    }

    // A replacement that does not stay up gives way to the instance that still serves, if that may stay, as after a drain has been ended.
    // One that a restart has asked to replace does not count: its node would get a new instance at each crash elsewhere.
    private HashSet<string> ListFailedReplacements(
        ListedService service,
        IReadOnlyList<PlacedInstance> instances,
        ServiceHealth health
    )
    {
        var failed = instances
            .Where(it => it.State == InstanceStates.Failed || (!it.IsServing && IsCrashing(it)))
            .ToList();
        if (failed.Count == 0)
            return [];
        var well = instances
            .Where(it => it is { IsServing: true, Report.Status.Stale: false } && !IsCrashing(it))
            .Where(it =>
                it.Assignment.Digest == service.Digest && !Intent.HasRestarted(service.Name, it.Assignment.Restart)
            )
            .Select(it => it.Assignment.Index)
            .ToHashSet();
        return [.. failed.Where(it => well.Contains(it.Assignment.Index)).Select(it => it.Assignment.Id)];

        bool IsCrashing(PlacedInstance instance) => health.Crashing.Contains(instance.Assignment.Id);
    }

    // Of two instances of one index the newer stays, with two more exceptions.
    // To replace an exclusive instance interrupts its service, so the one that has the lease stays. And a stand-in makes room again.
    private static bool GivesWay(PlacedInstance instance) =>
        instance.Assignment.Exclusive ? instance.Report is not { Status.Pid: not 0 } : instance.Assignment.StandIn;

    // An exclusive instance stops before its replacement starts, so only a request moves it: a drain, a restart, an update or an order.
    private bool IsPinned(PlacedInstance instance, ListedService service) =>
        Movable?.Contains(service.Name) != true
        && instance is { Assignment.Exclusive: true, IsUp: true }
        && instance.Assignment.Digest == service.Digest
        && !Intent.HasRestarted(service.Name, instance.Assignment.Restart)
        && !Intent.Drains.ContainsKey(instance.Node);

    // A sidecar's data must not be left behind either, nor get a second writer while its main instance is replaced.
    private Service WithMountsOfSidecars(ListedService service, NamedVolumeBook named)
    {
        var program = service.Statement.Program;
        var mounts = Intent.MountsOf(service);
        if (mounts.Count == program.Container.Mounts.Count && !named.OfSidecars.Any())
            return service.Statement;
        return service.Statement with
        {
            Program = program with
            {
                Container = program.Container with { Mounts = mounts },
                NamedVolumes = [.. program.NamedVolumes, .. named.OfSidecars],
            },
        };
    }

    // A version that is only being tried has no count yet. It would begin with the instances that run.
    private ScaledCount CountOf(string service) =>
        Counts.GetValueOrDefault(service)
        ?? new(Math.Max(1, Book.InstancesOf(service).DistinctBy(it => it.Assignment.Index).Count()));

    private Service StatementOf(ListedService service, NamedVolumeBook named)
    {
        var statement = WithMountsOfSidecars(service, named);
        if (statement.FollowsLoad)
            return CountOf(service.Name).ApplyTo(statement);
        if (IsIdle(service))
            return statement with { On = null, Min = 0, Max = 0 };
        var least = service.IsJob ? JobCalendar.LeastOf(service, Intent, Absent) : 0;
        return least == 0
            ? statement
            : statement with
            {
                Min = Math.Max(statement.Min, least),
                Max = Math.Max(statement.Max, least),
            };
    }
}
