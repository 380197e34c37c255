using Crux.Cli.Json;
using Crux.Machines.Trust;

namespace Crux.Cli.Commands;

/// <summary>The access rules as one node has them.</summary>
/// <param name="Mode">The flock's; null where each service has its own.</param>
internal sealed record RuleListing(RuleSheet Sheet, TrustMode? Mode, List<(TrustRule Rule, bool BuiltIn)> Rules);
