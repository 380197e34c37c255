using Crux.Cli.Commands;
using Crux.Cli.Manifests;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Grpc.Core;

namespace Crux.Cli.Hordes;

/// <summary>An operator of the session's horde, or of every present and future one.</summary>
internal sealed record GrantHolder(string Name, bool IsOfAllHordes);
