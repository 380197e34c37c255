namespace Crux.Cli.Json;

/// <summary><c>crux trust log --json</c>.</summary>
[AnswerOf("trust log")]
internal sealed record CallsJson(IReadOnlyList<CallJson> Calls);
