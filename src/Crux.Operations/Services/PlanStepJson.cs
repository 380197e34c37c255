namespace Crux.Operations.Services;

/// <summary>One start, replacement, move or stop.</summary>
/// <param name="After">What must come first that the command does not bring about, such as a promotion; empty if nothing must.</param>
public sealed record PlanStepJson(string Action, int Index, string From, string To, string After);
