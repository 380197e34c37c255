using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;
using Crux.Khan.Planning;
using Crux.Scheduling.Nodes;
using Crux.Scheduling.Volumes;

namespace Crux.Scheduling.Services;

/// <summary>What proctor knows of one service at one step.</summary>
/// <param name="Instances">Its assignments, the newest first.</param>
internal sealed record ServiceFacts(IntentSnapshot Intent, ServiceVersions Versions, ServicePlan Plan, IReadOnlyList<PlacedInstance> Instances, IReadOnlyDictionary<NodeId, NodeRecord> Nodes)
{
    private readonly ILookup<int, PlacedInstance> _byIndex = Instances.ToLookup(instance => instance.Assignment.Index);

    /// <summary>Its assignments that may have a process, those that are being stopped included.</summary>
    public required IEnumerable<Assignment> Live { get; init; }

    /// <summary>By index, the nodes on which an instance is no longer assigned and not stopped yet.</summary>
    public required ILookup<int, NodeId> Leaving { get; init; }

    /// <summary>The nodes that are not to be asked again yet, with their reasons.</summary>
    public required Dictionary<NodeId, string> Refusals { get; init; }

    public required VolumeBook Volumes { get; init; }

    /// <summary>Null for a service without an envoy.</summary>
    public EnvoyGate? Envoy { get; init; }

    /// <summary>Whether a node has just refused the version before the effective one.</summary>
    public bool IsPreviousRefused { get; init; }

    /// <summary>The <c>after</c> condition that does not hold, in words; null if all do.</summary>
    public string? Unmet { get; init; }

    /// <summary>The version that should run.</summary>
    public ListedService Service => Versions.Effective!;

    public UpdatePolicy Policy => Plan.Service.Program.Update;

    public IEnumerable<PlacedInstance> At(int index) => _byIndex[index];

    public bool IsNew(PlacedInstance instance) => instance.Assignment.Digest == Service.Digest;

    public bool IsDraining(NodeId node) => Intent.Drains.ContainsKey(node);

    /// <summary>The instance that is all that a slot asks for; null if there is none.</summary>
    public PlacedInstance? Newcomer(Slot slot) =>
        At(slot.Index).FirstOrDefault(instance => instance.Node == slot.Node && IsNew(instance) && instance.Assignment.Restart >= Intent.Restarts.GetValueOrDefault(Service.Name)
            && instance.Report is not { Status.Stale: true });

    /// <summary>What a new instance must wait for; null if nothing. It claims the instance's volumes.</summary>
    public string? FindObstacle(Slot slot) => Unmet ?? (Refusals.TryGetValue(slot.Node, out var reason) ? $"a node that refused it: {reason}" : Volumes.Claim(slot, Service));

    /// <summary>Whether a node has said that it has the program's files.</summary>
    public bool Holds(NodeId node) => Nodes[node].AwaySince is null && FetchResult(node) == "";

    /// <summary>See <see cref="DeanReport.Fetched"/>; null while the node is fetching.</summary>
    public string? FetchResult(NodeId node) => Service.Checksums.Select(sum => Nodes[node].Report.Fetched.GetValueOrDefault(sum)).FirstOrDefault(result => result != "", "");

    public RolloutFailure Blame(PlacedInstance instance, string problem) =>
        new($"{Service.Name}.{instance.Assignment.Index} on {Nodes[instance.Node].Inventory.Name} {problem.TrimEnd('.')}", instance.Assignment.Id, Nodes[instance.Node].Inventory.Name);
}
