namespace Crux.Cli.Monitoring;

/// <summary>A log level, and how many nodes have it.</summary>
internal sealed record GroupLevelJson(string Category, string Level, double ExpiresInSeconds, int Nodes);
