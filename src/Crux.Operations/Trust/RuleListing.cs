namespace Crux.Operations.Trust;

/// <summary>The access rules as one node has them.</summary>
/// <param name="Mode">The flock's; null where each service has its own.</param>
public sealed record RuleListing(RuleSheet Sheet, TrustMode? Mode, List<(TrustRule Rule, bool BuiltIn)> Rules);
