using Crux.Cli.Json;
using Crux.Machines.Flock.Authority;
using Crux.Protos;

namespace Crux.Cli.Commands;

/// <summary>The order that gave up the unreachable members.</summary>
/// <param name="Count">Also those whose names the node does not know.</param>
internal sealed record AcceptedLoss(OrderJson Order, long Count);
