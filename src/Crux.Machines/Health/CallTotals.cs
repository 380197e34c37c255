namespace Crux.Machines.Health;

/// <summary>What a process says of the calls that it has served since it started.</summary>
/// <param name="Failed">Those of the finished calls that ended with a server error.</param>
/// <param name="Open">Those of its first unary calls that it has not answered yet.</param>
public sealed record CallTotals(long Finished, long Failed, long Open);
