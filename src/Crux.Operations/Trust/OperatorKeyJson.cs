namespace Crux.Operations.Trust;

/// <summary>Answer of <c>crux operator key</c>.</summary>
[AnswerOf("operator key")]
public sealed record OperatorKeyJson(string Name, string KeyFile, string PublicFile, string Key);
