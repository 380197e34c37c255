namespace Crux.Operations.Trust;

/// <summary>The rules that would allow what has passed on a node.</summary>
/// <param name="HasCalls">Whether the node has recorded any call.</param>
/// <param name="HasUnnameable">Whether a call passed whose path no rule can name.</param>
public sealed record ProposedRules(IReadOnlyList<TrustRule> Rules, bool HasCalls, bool HasUnnameable);
