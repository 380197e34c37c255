namespace Crux.Monitoring.History;

/// <summary>One process of an instance. CPU time and calls are totals since it started.</summary>
/// <param name="Process">Differs for each start.</param>
/// <param name="Calls">Null until the process reports any.</param>
internal sealed record ProcessReading(
    string Service,
    string Process,
    long StartedUnixMs,
    double CpuSeconds,
    long MemoryBytes,
    (long Finished, long Failed)? Calls = null
);
