namespace Crux.Cli.Placement;

/// <summary>One start, replacement, move or stop.</summary>
internal sealed record PlanStepJson(string Action, int Index, string From, string To);
