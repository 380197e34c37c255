using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Healing;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Places;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Services;

/// <summary>What proctor knows of one service at one step.</summary>
/// <param name="Instances">Its assignments, the newest first.</param>
public sealed record ServiceFacts(
    IntentSnapshot Intent,
    ServiceVersions Versions,
    ServicePlan Plan,
    IReadOnlyList<PlacedInstance> Instances,
    IReadOnlyDictionary<NodeId, NodeRecord> Nodes
)
{
    /// <summary>What a change waits for during a hold.</summary>
    public const string Held = "the hold to end (see 'crux hold')";

    private readonly Dictionary<int, PlacedInstance[]> _byIndex = GroupByIndex(Instances);
    private readonly bool _isUp = Instances.Any(instance => instance.IsUp);

    /// <summary>Its assignments that may have a process, those that are being stopped included.</summary>
    public required IEnumerable<Assignment> Live { get; init; }

    /// <summary>By index, the nodes on which an instance is no longer assigned and not stopped yet.</summary>
    public required ILookup<int, NodeId> Leaving { get; init; }

    /// <summary>The nodes that are not to be asked again yet, with their reasons.</summary>
    public required Dictionary<NodeId, string> Refusals { get; init; }

    /// <summary>The nodes that have an instance of a service from which it runs apart, each with that service.</summary>
    public required Dictionary<NodeId, string> Excluded { get; init; }

    public required VolumeBook Volumes { get; init; }

    public required MountBook Mounts { get; init; }

    public required NamedVolumeBook Named { get; init; }

    public required ReplicaUse Replicas { get; init; }

    public required PlaceBook Places { get; init; }

    public required ServiceHealth Health { get; init; }

    /// <summary>See <see cref="StopSequence.FindUser"/>.</summary>
    public required Func<NodeId, string?> FindUser { get; init; }

    public required Signatures Signatures { get; init; }

    /// <summary>Whether a list runs another service.</summary>
    public required Func<string, bool> IsListed { get; init; }

    /// <summary>During a rollout, the connected nodes that run the service or have a client of it.</summary>
    public IReadOnlyList<NodeRecord> Witnesses { get; init; } = [];

    public Restraint Restraint { get; init; }

    /// <summary>Whether a hold keeps it from getting new instances. A service of which nothing is up is started all the same.</summary>
    public bool IsHeld => Restraint is Restraint.NodesMissing or Restraint.StoreInDoubt && _isUp;

    /// <summary>Null for a service without an envoy.</summary>
    public EnvoyGate? Envoy { get; init; }

    /// <summary>Null unless it is a sidecar.</summary>
    public SidecarPairs? Pairs { get; init; }

    /// <summary>Whether a node has just refused the version before the effective one.</summary>
    public bool IsPreviousRefused { get; init; }

    public OrderFacts Order { get; init; } = OrderFacts.Free;

    /// <summary>The version that should run.</summary>
    public ListedService Service => Versions.Effective!;

    public StorageWriters Writers => field ??= new(this);

    public UpdatePolicy Policy => Plan.Service.Program.Update;

    public IReadOnlyList<PlacedInstance> At(int index) => _byIndex.GetValueOrDefault(index, []);

    public bool IsNew(PlacedInstance instance) => instance.Assignment.Digest == Service.Digest;

    public bool IsDraining(NodeId node) => Intent.Drains.ContainsKey(node);

    /// <summary>The instance that is all that a slot asks for; null if there is none.</summary>
    public PlacedInstance? Newcomer(Slot slot) =>
        At(slot.Index)
            .FirstOrDefault(instance => instance.Node == slot.Node && IsCurrent(instance) && !NeedsRestart(instance));

    /// <summary>Whether its files have changed, or it has been unhealthy for too long.</summary>
    public bool NeedsRestart(PlacedInstance instance) =>
        instance.Report is { Status.Stale: true } || Health.Restarting.Contains(instance.Assignment.Id);

    /// <summary>Whether no update and no restart has asked to replace an instance.</summary>
    public bool IsCurrent(PlacedInstance instance) =>
        IsNew(instance) && !Intent.HasRestarted(Service.Name, instance.Assignment.Restart);

    /// <summary>Whether a restart passes an instance's files on to its replacement, which then can't start beside it.</summary>
    public bool PassesFilesOn(PlacedInstance old, Slot replacement, ListedService version) =>
        old.Node == replacement.Node
        && old.Assignment.Digest == version.Digest
        && PlaceRules.RestartsInPlace(version.Statement)
        && Intent.HasRestarted(Service.Name, old.Assignment.Restart);

    /// <summary>What a new instance must wait for; null if nothing. It claims the instance's storage.</summary>
    public string? FindObstacle(Slot slot) =>
        FindUnmet(slot)
        ?? Places.Wait?.Text
        ?? FindMissingMain(slot)
        ?? FindOccupant(slot)
        ?? (
            Refusals.TryGetValue(slot.Node, out var reason)
                ? $"{Nodes[slot.Node].Inventory.Name}, which refused it: {reason}"
                : ClaimStorage(slot, Service)
        );

    /// <summary>What <c>after</c> has a new instance wait for; null if nothing. The order is for changes, so what is lost does not wait.</summary>
    public string? FindUnmet(Slot slot)
    {
        var isLost = slot.Index < Versions.Record?.Served && !At(slot.Index).Any(instance => instance.IsServing);
        return Order.UnmetOfMain ?? (isLost ? null : Order.Unmet);
    }

    /// <summary>The plan may give a node away while another service is still stopping there. Null if <c>apart from</c> allows a start.</summary>
    public string? FindOccupant(Slot slot) =>
        Excluded.TryGetValue(slot.Node, out var other) ? $"{other} to leave {Nodes[slot.Node].Inventory.Name}" : null;

    /// <summary>Claims volumes and mounts together, so that one write stores all their bindings.</summary>
    public string? ClaimStorage(Slot slot, ListedService version)
    {
        var ofMounts = Mounts.Claim(slot);
        var ofVolumes = Volumes.Claim(slot, version);
        return Replicas.FindWait(version, slot.Index) ?? ofVolumes ?? Named.FindWait(slot, version) ?? ofMounts;
    }

    /// <summary>Whether an instance may have data on its node.</summary>
    public bool HasStorage(PlacedInstance instance) =>
        instance.Assignment.Volumes.Count > 0 || Named.IsTied || Plan.Service.Program.StorageMounts.Any();

    /// <summary>Whether an instance runs on a copy that is no longer its volume.</summary>
    public bool IsOnOrphan(PlacedInstance instance) => Volumes.IsOnOrphan(instance) || Named.IsOnOrphan(instance);

    /// <summary>Why a new instance might not start on a node after an old one has stopped; null if the node is ready.</summary>
    public string? FindUnready(NodeId node) => NodeReadiness.FindObstacle(Service, Nodes[node], Signatures);

    /// <summary>The key of a version in <see cref="Duties.Prepare"/>.</summary>
    public static string PrepareKeyOf(ListedService service) => $"{service.Name}/{service.Digest}";

    /// <summary>Whether a node has said that it has the program's files.</summary>
    public bool Holds(NodeId node) => Nodes[node].AwaySince is null && FetchResult(node) == "";

    /// <summary>See <see cref="DeanReport.Fetched"/>; null while the node is fetching.</summary>
    public string? FetchResult(NodeId node) => NodeReadiness.FetchResult(Service, Nodes[node]);

    public RolloutFailure Blame(PlacedInstance instance, string problem) =>
        new(
            $"{Service.Name}.{instance.Assignment.Index} on {Nodes[instance.Node].Inventory.Name} {problem.TrimEnd('.')}",
            instance.Assignment.Id,
            Nodes[instance.Node].Inventory.Name
        );

    private string? FindMissingMain(Slot slot) =>
        Pairs is null ? null
        : Pairs.MainAt(slot) is not { } main ? $"{Plan.Service.Program.Beside}.{slot.Index} to be placed"
        : Pairs.Suits(main, Plan.Service.Program) ? null
        : $"{Plan.Service.Program.Beside}.{slot.Index} to get the version that has its volumes";

    private static Dictionary<int, PlacedInstance[]> GroupByIndex(IReadOnlyList<PlacedInstance> instances)
    {
        var byIndex = new Dictionary<int, PlacedInstance[]>(instances.Count);
        foreach (var instance in instances)
            byIndex[instance.Assignment.Index] =
            [
                .. byIndex.GetValueOrDefault(instance.Assignment.Index, []),
                instance,
            ];
        return byIndex;
    }
}
