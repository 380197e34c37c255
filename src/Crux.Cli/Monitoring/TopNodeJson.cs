namespace Crux.Cli.Monitoring;

/// <summary>What one machine uses.</summary>
internal sealed record TopNodeJson(string Name, double Cpu, int Cores, long MemoryBytes, long MemoryTotalBytes, int Instances);
