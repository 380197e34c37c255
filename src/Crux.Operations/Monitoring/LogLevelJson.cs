namespace Crux.Operations.Monitoring;

/// <summary>A log level that is set for a while. An empty category means all.</summary>
public sealed record LogLevelJson(string Category, string Level, double ExpiresInSeconds);
