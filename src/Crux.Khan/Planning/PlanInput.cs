using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Everything that a plan depends on.</summary>
/// <param name="Services">With distinct names, in any order.</param>
/// <param name="Nodes">In any order.</param>
/// <param name="Present">Where instances are now. Of several slots with one service and index, the first that is still allowed is kept.</param>
public sealed record PlanInput(
    IReadOnlyList<Service> Services,
    IReadOnlyList<PlanNode> Nodes,
    IReadOnlyList<Slot> Present
)
{
    /// <summary>What the present instances of an earlier statement reserve. The others reserve what their statement says.</summary>
    public IReadOnlyDictionary<Slot, ProgramSettings> Outdated { get; init; } = new Dictionary<Slot, ProgramSettings>();

    /// <summary>Nodes that recently refused a service, and get no new instance of it for now.</summary>
    public IReadOnlyList<(string Service, NodeId Node, string Reason)> Refusals { get; init; } = [];

    /// <summary>Instances that can run only on one node, which may be missing, each with the reason in words. They count for statements that have a volume.</summary>
    public IReadOnlyList<(Slot Slot, string Rule)> Bound { get; init; } = [];

    /// <summary>How many instances may be moved only because another node is better; 0 unless the operator asked for a rebalance.</summary>
    public int MaxRebalanceMoves { get; init; }
}
