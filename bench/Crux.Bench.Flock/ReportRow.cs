namespace Crux.Bench.Flock;

/// <summary>
/// A line of the report, in words; how many seeds ran of how many that the promise is about; how many of them former code ran, and how many of those this one ran again.
/// </summary>
internal sealed record ReportRow(string What, string Promised, string Measured, int Ran, int Wanted, int Adopted, int RanAgain, string Broken, string Held);
