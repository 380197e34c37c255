namespace Crux.Operations.Trust;

/// <summary>Answer of <c>crux operator add</c> and <c>remove</c>.</summary>
[AnswerOf("operator add", "operator remove")]
public sealed record OperatorChangeJson(ulong Sequence, string Name, string? Role, string? KeyFile, int Upheld);
