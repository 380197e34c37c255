using Crux.Cli.Json;
using Crux.Machines.Trust;

namespace Crux.Cli.Commands;

/// <summary>A change of the rules that the flock has taken.</summary>
/// <param name="Spread">Who has the order, as the end of a sentence.</param>
internal sealed record ChangedRules(ulong Sequence, uint Revision, IReadOnlyList<RuleChange> Changes, string Spread);
