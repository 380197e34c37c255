using Crux.Machines.Trust;

namespace Crux.Operations.Trust;

/// <summary>A change of the rules that the flock has taken.</summary>
/// <param name="Spread">Who has the order, as the end of a sentence.</param>
public sealed record ChangedRules(ulong Sequence, uint Revision, IReadOnlyList<RuleChange> Changes, string Spread);
