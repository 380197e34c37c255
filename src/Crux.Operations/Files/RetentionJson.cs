namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux muster keep</c>. A count of 0 keeps all.</summary>
[AnswerOf("muster keep")]
public sealed record RetentionJson(uint Default, IReadOnlyDictionary<string, uint> Apis, IReadOnlyList<string> Removed);
