using Crux.Cli.Json;
using Crux.Machines.Trust;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>The rules that would allow what has passed on a node.</summary>
/// <param name="HasCalls">Whether the node has recorded any call.</param>
/// <param name="HasUnnameable">Whether a call passed whose path no rule can name.</param>
internal sealed record ProposedRules(IReadOnlyList<TrustRule> Rules, bool HasCalls, bool HasUnnameable);
