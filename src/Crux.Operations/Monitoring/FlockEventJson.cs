namespace Crux.Operations.Monitoring;

/// <summary>One event of the flock.</summary>
[AnswerOf("events", When = "with --follow")]
public sealed record FlockEventJson(string At, string Kind, string Text, string Node, string Service, bool Trouble);
