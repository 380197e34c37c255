namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux muster rm</c> and <c>approve</c>.</summary>
[AnswerOf("muster rm", "muster approve")]
internal sealed record MusterChangeJson(string Instance, IReadOnlyList<string> Removed);
