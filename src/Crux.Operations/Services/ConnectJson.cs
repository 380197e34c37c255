namespace Crux.Operations.Services;

/// <summary>The line that <c>crux connect --json</c> writes once it listens.</summary>
[AnswerOf("connect")]
public sealed record ConnectJson(string Name, string Address);
