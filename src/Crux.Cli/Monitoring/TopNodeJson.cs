namespace Crux.Cli.Monitoring;

/// <summary>What one machine uses.</summary>
/// <param name="DiskTotalBytes">Null if its fulcrum is too old to say.</param>
internal sealed record TopNodeJson(
    string Name, double Cpu, int Cores, long MemoryBytes, long MemoryTotalBytes, int Instances, long? DiskFreeBytes, long? DiskTotalBytes);
