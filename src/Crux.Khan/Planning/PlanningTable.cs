using System.Collections.Immutable;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>The nodes, and what each service reserves on them. It plans one service at a time, whatever the number of the others.</summary>
public sealed class PlanningTable
{
    private readonly NodeTable _nodes;
    private ImmutableSortedDictionary<string, IReadOnlyList<Reservation>> _reserved;
    private ImmutableSortedDictionary<string, Resources> _usedByHorde;
    private Separations _separations = Separations.None;

    /// <summary>A table in which nothing is reserved.</summary>
    public PlanningTable(IReadOnlyList<PlanNode> nodes)
    {
        _nodes = new NodeTable(nodes);
        _reserved = ImmutableSortedDictionary.Create<string, IReadOnlyList<Reservation>>(StringComparer.Ordinal);
        _usedByHorde = ImmutableSortedDictionary.Create<string, Resources>(StringComparer.Ordinal);
    }

    private PlanningTable(PlanningTable other, NodeTable nodes)
    {
        _nodes = nodes;
        _reserved = other._reserved;
        _usedByHorde = other._usedByHorde;
        _separations = other._separations;
    }

    /// <summary>In the order of their names.</summary>
    public IReadOnlyList<PlanNode> Nodes => _nodes.All;

    /// <summary>An independent table, for trying a change.</summary>
    public PlanningTable Copy() => new(this, _nodes.Copy());

    /// <summary>The same, in which one node takes no instance.</summary>
    public PlanningTable CopyWithout(NodeId node) => new(this, _nodes.CopyWithout(node));

    /// <summary>Null if the table lacks the node.</summary>
    public PlanNode? Find(NodeId node) => _nodes.Has(node) ? _nodes[_nodes.IndexOf(node)] : null;

    /// <summary>What a service holds now. <c>nodes(…)</c> and <c>near</c> read this too.</summary>
    public IReadOnlyList<Reservation> ReservedBy(string service) => _reserved.GetValueOrDefault(service, []);

    /// <summary>The services with which one shares no node, whichever statement says so.</summary>
    public IReadOnlyList<string> ApartFrom(string service) => [.. _separations.Of(service).Select(it => it.Service)];

    /// <summary>The nodes that a service closes to those that run apart from it.</summary>
    public IEnumerable<NodeId> OccupiedBy(string service) => _separations.NodesOf(service);

    /// <summary>Makes a service's <c>apart from</c> and its nodes count for the others, before it is planned itself.</summary>
    public void Declare(ServiceInput input) =>
        _separations = _separations.With(input.Service.Name, input.Service.ApartFrom, input.OccupiedNodes);

    /// <summary>Ends what <see cref="Declare"/> or <see cref="Plan"/> has declared, for a service that no list runs.</summary>
    public void Withdraw(string service) => _separations = _separations.With(service, [], []);

    /// <summary>Replaces what a service holds. Reservations on unknown nodes are left out.</summary>
    public void Reserve(string service, IEnumerable<Reservation> reservations)
    {
        var horde = HordeNames.HordeOf(service);
        var used = _usedByHorde.GetValueOrDefault(horde);
        var known = reservations.Where(it => _nodes.Has(it.Node)).ToList();
        foreach (
            var (reservation, sign) in ReservedBy(service).Select(it => (it, -1)).Concat(known.Select(it => (it, 1)))
        )
        {
            _nodes.Reserve(_nodes.IndexOf(reservation.Node), reservation.Program, sign);
            used = used.Plus(reservation.Program, sign);
        }
        _usedByHorde = _usedByHorde.SetItem(horde, used);
        _reserved = known.Count == 0 ? _reserved.Remove(service) : _reserved.SetItem(service, known);
    }

    /// <summary>
    /// Plans a service, and reserves the result in place of what the service held. Misplaced instances keep what they hold.
    /// </summary>
    public ServicePlan Plan(ServiceInput input)
    {
        var service = input.Service;
        input = input with
        {
            Present = [.. input.Present.Where(slot => _nodes.Has(slot.Node))],
            Home = input.Home ?? ChooseHome(input),
        };
        Reserve(service.Name, []);
        Declare(input);
        var excluded = new ExcludedNodes(service.Name, _separations, _nodes, NodesOf);
        var plan = service.Program.Beside is { } main
            ? SidecarPlanner.Plan(input, ReservedBy(main), _nodes, RoomFor(input))
            : new ServicePlanner(input, _nodes, NodesOf, excluded) { Room = RoomFor(input) }.Plan();
        var planned = plan.Slots.Select(slot => new Reservation(slot.Node, service.Program) { Index = slot.Index });
        Reserve(service.Name, planned.Concat(plan.Misplaced.Select(it => input.ReservationOf(it.Slot))));
        return plan;
    }

    /// <summary>The rule of a statement that leaves a node out, whatever room that has; null if none does.</summary>
    public string? FindRule(Service service, NodeId node) =>
        new AllowedNodes(service, _nodes.Count, new(_nodes, NodesOf)).FindRule(_nodes.IndexOf(node));

    /// <summary>The nodes that the rules of all these statements allow, whatever room they have.</summary>
    public IEnumerable<PlanNode> AllowedFor(IEnumerable<Service> services)
    {
        var rules = services.Select(it => new AllowedNodes(it, _nodes.Count, new(_nodes, NodesOf))).ToList();
        return Nodes.Where((_, node) => rules.TrueForAll(allowed => allowed.Contains(node)));
    }

    private VolumeHome? ChooseHome(ServiceInput input)
    {
        if (input.FindGroup?.Invoke() is not { } users)
            return null;
        var group = new GroupPlanner(this, users);
        var volume = input.Service.Program.NamedVolumes[0].Name;
        var problem = "";
        return (group.Planned ?? group.Choose([], ImmutableHashSet<NodeId>.Empty, out problem)) is { } node
            ? new(node, $"the volume {volume} goes to {Find(node)!.Name}")
            : new(null, $"no node can take all that share the volume {volume} ({problem})");
    }

    private IEnumerable<int> NodesOf(string service) => ReservedBy(service).Select(it => _nodes.IndexOf(it.Node));

    private int RoomFor(ServiceInput input)
    {
        if (input.Service.Quota is not { } quota)
            return int.MaxValue;
        var used = _usedByHorde.GetValueOrDefault(HordeNames.HordeOf(input.Service.Name));
        // A lowered quota must not keep a running instance from moving.
        return Math.Max(
            input.Present.DistinctBy(slot => slot.Index).Count(),
            quota.RoomFor(input.Service.Program, used)
        );
    }
}
