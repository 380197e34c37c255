namespace Crux.Operations.Flock;

/// <summary>An order about nodes that was given.</summary>
/// <param name="Nodes">As they were named, with the ids that were signed.</param>
/// <param name="Spread">Who has the order, as the end of a sentence.</param>
public sealed record NodeOrderGiven(OrderJson Order, string Nodes, string Spread);
