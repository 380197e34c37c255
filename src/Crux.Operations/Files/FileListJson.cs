namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux files ls</c>.</summary>
[AnswerOf("files ls")]
internal sealed record FileListJson(IReadOnlyList<FileJson> Files);
