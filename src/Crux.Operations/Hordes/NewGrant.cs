using Crux.Cli.Commands;
using Crux.Cli.Manifests;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary>A role that an operator gets in a horde.</summary>
/// <param name="PublicKeyPath">Null to keep a known key, or to make one.</param>
internal sealed record NewGrant(GrantHolder Holder, string Role, string? PublicKeyPath);
