namespace Crux.Operations.Flock;

/// <summary>Where the flock file with the new secret is written.</summary>
/// <param name="IsMeant">Whether to proceed although members are unreachable.</param>
public sealed record NewFlockFile(string Path, bool IsMeant);
