namespace Crux.Operations.Flock;

/// <summary>The flock's view in numbers.</summary>
public sealed record ViewJson(uint Alive, uint Unreachable, bool Settled);
