namespace Crux.Operations.Monitoring;

/// <summary><c>crux log list --json</c> and <c>crux log set --json</c>.</summary>
[AnswerOf("log set", "log list")]
public sealed record LogLevelsJson(IReadOnlyList<LogLevelJson> Overrides);
