using Crux.Cli.Hordes;
using Crux.Cli.Json;
using Crux.Cli.Placement;
using Crux.Machines.Flock.Authority;
using Crux.Machines.Trust;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>What operators ordered.</summary>
/// <param name="IsOfHorde">Whether it is limited to the changes in one horde.</param>
internal sealed record AuditListing(AuditJson Entries, bool IsOfHorde);
