namespace Crux.Operations.Monitoring;

/// <summary>The answer of <c>crux log</c> for a service or a node set.</summary>
[AnswerOf("log set", "log list", When = "with --service or --on")]
public sealed record GroupLevelsJson(List<GroupLevelJson> Overrides, int Nodes, int Processes, int MissingNodes);
