using Crux.Machines.Trust;

namespace Crux.Operations.Trust;

/// <summary>What the rules say of a call.</summary>
/// <param name="OfSome">The rules about only some of the methods.</param>
/// <param name="IsForNeighbours">Whether only a caller on the same node may make it.</param>
public sealed record CallRuling(
    WhyJson Answer,
    RuleQuestion Question,
    IReadOnlyList<TrustRule> OfSome,
    TrustParty Caller,
    TrustParty Target,
    string? Method,
    bool IsForNeighbours
);
