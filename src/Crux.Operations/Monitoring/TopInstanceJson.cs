namespace Crux.Operations.Monitoring;

/// <summary>What one instance uses.</summary>
public sealed record TopInstanceJson(
    string Name,
    string Instance,
    int Index,
    string Id,
    string Node,
    double Cpu,
    double? CpuLimit,
    long MemoryBytes,
    long? MemoryLimitBytes
);
