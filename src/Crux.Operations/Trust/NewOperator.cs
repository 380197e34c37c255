using Crux.Protos;
using Crux.Cli.Commands;
using Crux.Cli.Json;
using Crux.Machines.Flock.Authority;
using Crux.Node.Security;

namespace Crux.Cli;

/// <summary>An operator who is added, or gets another role.</summary>
/// <param name="PublicKeyPath">Null to keep a known key, or to make one.</param>
internal sealed record NewOperator(string Name, OperatorRole Role, string? PublicKeyPath);
