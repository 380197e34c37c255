namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux files put</c>.</summary>
[AnswerOf("files put", "files fetch")]
public sealed record PutJson(string Checksum, long SizeBytes, IReadOnlyList<string> Holders);
