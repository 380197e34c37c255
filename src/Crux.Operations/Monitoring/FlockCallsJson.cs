namespace Crux.Operations.Monitoring;

/// <summary>The answer of <c>crux calls</c>.</summary>
[AnswerOf("calls")]
public sealed record FlockCallsJson(List<FlockCallJson> Calls, bool Truncated, int MissingNodes);
