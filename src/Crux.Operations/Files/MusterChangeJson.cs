namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux muster rm</c> and <c>approve</c>.</summary>
[AnswerOf("muster rm", "muster approve")]
public sealed record MusterChangeJson(string Instance, IReadOnlyList<string> Removed);
