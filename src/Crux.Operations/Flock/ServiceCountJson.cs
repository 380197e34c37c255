namespace Crux.Operations.Flock;

/// <summary>Service points on this node, and in its cache.</summary>
public sealed record ServiceCountJson(uint Local, uint Known);
