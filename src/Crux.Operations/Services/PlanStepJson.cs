namespace Crux.Operations.Services;

/// <summary>One start, replacement, move or stop.</summary>
public sealed record PlanStepJson(string Action, int Index, string From, string To);
