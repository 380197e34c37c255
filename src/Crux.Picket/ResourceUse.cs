using Crux.Contracts.Instances;

namespace Crux.Picket;

/// <summary>What all processes of one instance use. A limit of 0 means none.</summary>
/// <param name="CpuSeconds">Since its process last started.</param>
/// <param name="MemoryBytes">The working set of its cgroup, or without one the resident memory of its processes.</param>
public sealed record ResourceUse(
    InstanceStatus Status,
    double CpuSeconds,
    long MemoryBytes,
    int CpuLimitMillis,
    long MemoryLimitBytes
);
