using Crux.Machines.Trust;

namespace Crux.Services.Trust;

/// <summary>The rules as a node has them.</summary>
/// <param name="Source">The operator's; null where none ever said anything.</param>
/// <param name="IsMissing">There are newer ones, which have not come yet.</param>
/// <param name="NotKept">Why they are not on this node's disk; null where they are.</param>
public sealed record RulesInForce(SignedRules? Source, bool IsMissing, string? NotKept)
{
    /// <summary>Nobody said anything.</summary>
    public static RulesInForce None { get; } = new(null, false, null);

    /// <summary>By horde; null until the node has read its hordes.</summary>
    public ILookup<string, PeerAccess>? Peers { get; init; }

    /// <summary>What the peers of a horde may call.</summary>
    public IEnumerable<PeerAccess> PeersOf(string horde) => Peers?[horde] ?? [];

    /// <summary>What holds.</summary>
    public RuleSet Set => Source?.Rules ?? RuleSet.Empty;

    /// <summary>The node has just joined a sealed flock, and does not know its rules yet. What it has told services before is void.</summary>
    public bool IsArriving { get; init; }

    /// <summary>The sealed flock that they are of; null if the node has entered none. The view may show a new flock sooner.</summary>
    public Id128? FlockUuid { get; init; }

    /// <summary>These, marked as arriving if the view already shows another flock, whose callers must not meet them.</summary>
    public RulesInForce For(GroupSnapshot view) => view.FlockUuid is null || view.FlockUuid == FlockUuid ? this : this with { IsArriving = true };

    /// <summary>There are rules, or may be, and this node has none of them: nobody can say what they forbid.</summary>
    public bool IsBlind => IsArriving || (Source is null && IsMissing);
}
