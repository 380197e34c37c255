using Crux.Cli.Json;
using Crux.Machines.Trust;

namespace Crux.Cli.Commands;

/// <summary>A rule to add, with its parties as they were written.</summary>
/// <param name="Methods">Empty for all.</param>
internal sealed record NewRule(TrustEffect Effect, string From, string To, string[] Methods);
