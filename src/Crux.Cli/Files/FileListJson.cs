namespace Crux.Cli.Files;

/// <summary>The answer of <c>crux files ls</c>.</summary>
internal sealed record FileListJson(IReadOnlyList<FileJson> Files);
