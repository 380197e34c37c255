namespace Crux.Operations.Trust;

/// <summary><c>crux trust log --json</c>.</summary>
[AnswerOf("trust log")]
public sealed record CallsJson(IReadOnlyList<CallJson> Calls);
