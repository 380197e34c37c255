namespace Crux.Cli.Json;

/// <summary>The keys in use, where generation 0 is the flock file's secret alone, and those on their way.</summary>
internal sealed record KeyAgeJson(uint Generation, ulong Epoch, double AgeSeconds, uint Next);
