namespace Crux.Operations.Flock;

/// <summary>The keys in use, where generation 0 is the flock file's secret alone, and those on their way.</summary>
public sealed record KeyAgeJson(uint Generation, ulong Epoch, double AgeSeconds, uint Next);
