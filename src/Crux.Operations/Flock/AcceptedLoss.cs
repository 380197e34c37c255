namespace Crux.Operations.Flock;

/// <summary>The order that gave up the unreachable members.</summary>
/// <param name="Count">Also those whose names the node does not know.</param>
public sealed record AcceptedLoss(OrderJson Order, long Count);
