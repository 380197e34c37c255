using Crux.Cli.Json;
using Crux.Machines.Trust;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>A call that is asked about, with its parties as they were written.</summary>
/// <param name="Method">Null for any method that no rule names.</param>
internal sealed record SupposedCall(string From, string To, string? Method);
