namespace Crux.Cli.Monitoring;

/// <summary>One event of the flock.</summary>
[AnswerOf("events", When = "with --follow")]
internal sealed record FlockEventJson(string At, string Kind, string Text, string Node, string Service, bool Trouble);
