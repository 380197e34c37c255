namespace Crux.Scheduling.Load;

/// <summary>The CPU time of one process of a serving instance.</summary>
public readonly record struct CpuSample(string Service, string Id, int Pid, double Seconds);
