using Crux.Khan.Model;

namespace Crux.Khan.Planning;

/// <summary>Where one service's instances should be, and why not elsewhere.</summary>
/// <param name="Wanted">How many instances the statement asks for, with today's nodes.</param>
/// <param name="Slots">Those that have a node, by index.</param>
/// <param name="Rules">How many nodes each rule removed, in the order in which they apply.</param>
/// <param name="Rebalanced">How many of the slots were moved by rebalancing.</param>
public sealed record ServicePlan(
    Service Service,
    int Wanted,
    IReadOnlyList<Slot> Slots,
    IReadOnlyList<(string Rule, int Removed)> Rules,
    int Rebalanced
)
{
    /// <summary>The rule that removes the nodes which take no instance.</summary>
    public const string DrainingRule = "draining";

    /// <summary>The present instances that have no place in it, by index. Those beyond a fixed count are not among them.</summary>
    public IReadOnlyList<Misplacement> Misplaced { get; init; } = [];

    /// <summary>How many nodes its rules allow, whatever room they have.</summary>
    public int AllowedNodes { get; init; }

    /// <summary>The size of each set that its count reads.</summary>
    public IReadOnlyList<int> CountedSets { get; init; } = [];

    /// <summary>Whether instances share a node, and a rebalance would move one of them to a node that has none.</summary>
    public bool CanSpread { get; init; }

    /// <summary>How many instances no node can take.</summary>
    public int Unplaced => Wanted - Slots.Count;
}
