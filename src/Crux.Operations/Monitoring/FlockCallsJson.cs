namespace Crux.Cli.Monitoring;

/// <summary>The answer of <c>crux calls</c>.</summary>
[AnswerOf("calls")]
internal sealed record FlockCallsJson(List<FlockCallJson> Calls, bool Truncated, int MissingNodes);
