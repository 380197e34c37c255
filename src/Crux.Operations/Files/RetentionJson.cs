namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux muster keep</c>. A count of 0 keeps all.</summary>
[AnswerOf("muster keep")]
internal sealed record RetentionJson(
    uint Default,
    IReadOnlyDictionary<string, uint> Apis,
    IReadOnlyList<string> Removed
);
