namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux files get</c>.</summary>
[AnswerOf("files get")]
public sealed record GetJson(string Checksum, long SizeBytes, string Path);
