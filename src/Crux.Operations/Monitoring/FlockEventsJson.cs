namespace Crux.Cli.Monitoring;

/// <summary>The answer of <c>crux events</c>.</summary>
[AnswerOf("events")]
internal sealed record FlockEventsJson(List<FlockEventJson> Events, bool Truncated, int MissingNodes);
