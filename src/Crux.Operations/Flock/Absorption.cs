namespace Crux.Operations.Flock;

/// <summary>Into which flock this one is to go.</summary>
/// <param name="IsMeant">False to show only what would be lost.</param>
public sealed record Absorption(Id128 Into, bool IsMeant);
