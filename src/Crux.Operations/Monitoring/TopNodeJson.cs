namespace Crux.Operations.Monitoring;

/// <summary>What one machine uses.</summary>
/// <param name="DiskTotalBytes">Null if it is not known.</param>
public sealed record TopNodeJson(
    string Name,
    double Cpu,
    int Cores,
    long MemoryBytes,
    long MemoryTotalBytes,
    int Instances,
    long? DiskFreeBytes,
    long? DiskTotalBytes
);
