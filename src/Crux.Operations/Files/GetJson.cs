namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux files get</c>.</summary>
[AnswerOf("files get")]
internal sealed record GetJson(string Checksum, long SizeBytes, string Path);
