namespace Crux.Scheduling.Leases;

/// <summary>How a proctor's term ended.</summary>
/// <param name="ReportedEpoch">The epoch of a dean that ended it; 0 if none did.</param>
public readonly record struct TermEnd(ulong Epoch, ulong ReportedEpoch);
