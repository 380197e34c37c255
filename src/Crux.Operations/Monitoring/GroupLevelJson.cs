namespace Crux.Operations.Monitoring;

/// <summary>A log level, and how many nodes have it.</summary>
public sealed record GroupLevelJson(string Category, string Level, double ExpiresInSeconds, int Nodes);
