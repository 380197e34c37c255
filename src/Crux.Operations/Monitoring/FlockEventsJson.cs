namespace Crux.Operations.Monitoring;

/// <summary>The answer of <c>crux events</c>.</summary>
[AnswerOf("events")]
public sealed record FlockEventsJson(List<FlockEventJson> Events, bool Truncated, int MissingNodes);
