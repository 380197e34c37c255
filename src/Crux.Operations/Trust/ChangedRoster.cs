using Crux.Protos;
using Crux.Cli.Commands;
using Crux.Cli.Json;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;

namespace Crux.Cli;

/// <summary>A change of the operators, and who they are after it.</summary>
/// <param name="Spread">Who has the order, as the end of a sentence.</param>
internal sealed record ChangedRoster(OperatorChangeJson Change, OperatorRoster After, string Spread);
