namespace Crux.Cli.Monitoring;

/// <summary>The answer of <c>crux events</c>.</summary>
internal sealed record FlockEventsJson(List<FlockEventJson> Events, bool Truncated, int MissingNodes);
