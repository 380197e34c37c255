namespace Crux.Operations.Files;

/// <summary>The answer of <c>crux files ls</c>.</summary>
[AnswerOf("files ls")]
public sealed record FileListJson(IReadOnlyList<FileJson> Files);
