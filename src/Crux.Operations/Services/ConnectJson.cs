namespace Crux.Cli.Placement;

/// <summary>The line that <c>crux connect --json</c> writes once it listens.</summary>
[AnswerOf("connect")]
internal sealed record ConnectJson(string Name, string Address);
