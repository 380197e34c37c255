namespace Crux.Operations.Alerts;

/// <summary>A problem that has outlasted its grace.</summary>
/// <param name="Ended">Null while it is open.</param>
public sealed record AlertJson(ProblemJson Problem, string Since, string? Ended);
