using System.Collections.Immutable;
using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>What the plan of one service depends on, besides the nodes and the other services.</summary>
/// <param name="Present">Where its instances are now. Of several slots with one index, the first that is still allowed is kept.</param>
public sealed record ServiceInput(Service Service, IReadOnlyList<Slot> Present)
{
    /// <summary>What the present instances of an earlier statement reserve. The others reserve what the statement says.</summary>
    public IReadOnlyDictionary<Slot, ProgramSettings> Outdated { get; init; } = new Dictionary<Slot, ProgramSettings>();

    /// <summary>Nodes that recently refused the service, and get no new instance of it for now.</summary>
    public IReadOnlyList<(NodeId Node, string Reason)> Refusals { get; init; } = [];

    /// <summary>Instances that their storage binds to one node, which may be missing, each with the reason in words.</summary>
    public IReadOnlyList<(Slot Slot, string Rule)> Bound { get; init; } = [];

    /// <summary>Null if no service writes to what it mounts.</summary>
    public SharedPaths? SharedPaths { get; init; }

    /// <summary>Null if it mounts no named volume, or if those have no node yet.</summary>
    public VolumeHome? Home { get; init; }

    /// <summary>Draining nodes that have its storage, and on which it may start all the same.</summary>
    public IReadOnlyList<NodeId> DespiteDrain { get; init; } = [];

    /// <summary>While its named volumes have no node: gives all services that must run there, itself included.</summary>
    public Func<IReadOnlyList<ServiceInput>>? FindGroup { get; init; }

    /// <summary>Whether its volumes have two copies. A node that can't keep one gets no new instance, and keeps those that it has.</summary>
    public bool NeedsReplicas { get; init; }

    /// <summary>Indexes that get no other node even if their own no longer suits, because a move would interrupt them.</summary>
    public IReadOnlySet<int> Pinned { get; init; } = new HashSet<int>();

    /// <summary>Where there are more instances than a count of nodes asks for, those on these nodes are the surplus.</summary>
    public IReadOnlySet<NodeId> Expendable { get; init; } = new HashSet<NodeId>();

    /// <summary>Nodes on which the service has kept crashing. They get a new instance only if no other node can.</summary>
    public IReadOnlySet<NodeId> Avoided { get; init; } = ImmutableHashSet<NodeId>.Empty;

    /// <summary>A node that has its files, and gets its first new instance if it can take one.</summary>
    public NodeId? Favored { get; init; }

    /// <summary>Present instances that go to another node, if one can take them and is not avoided.</summary>
    public IReadOnlySet<Slot> Moving { get; init; } = ImmutableHashSet<Slot>.Empty;

    /// <summary>Indexes that have no working instance. Where a count is lowered, they go first.</summary>
    public IReadOnlySet<int> Broken { get; init; } = ImmutableHashSet<int>.Empty;

    /// <summary>How many instances may be moved only because another node is better.</summary>
    public int MaxRebalanceMoves { get; init; }

    /// <summary>What the present instances reserve, one for each index.</summary>
    public IReadOnlyList<Reservation> Reserved => [.. Present.DistinctBy(slot => slot.Index).Select(ReservationOf)];

    /// <summary>The nodes of its instances, and of the storage that its count still asks for.</summary>
    internal IReadOnlyList<NodeId> OccupiedNodes
    {
        get
        {
            var count = Service is { On: null, Count: Count.Number number }
                ? Math.Clamp(number.Value, Service.Min, Service.Max)
                : Service.Max;
            var stored = Bound.Select(it => it.Slot).Where(slot => Service.Program.HasStorage && slot.Index < count);
            NodeId[] home = count > 0 && Home?.Node is { } node ? [node] : [];
            return [.. Present.Concat(stored).Select(slot => slot.Node), .. home];
        }
    }

    internal Reservation ReservationOf(Slot slot) =>
        new(slot.Node, Outdated.GetValueOrDefault(slot, Service.Program)) { Index = slot.Index };
}
