namespace Crux.Cli.Compose;

/// <summary>A translated Compose project.</summary>
/// <param name="List">Null if it was refused.</param>
[AnswerOf("import")]
internal sealed record ImportJson(string Name, string? List, List<ComposeMessageJson> Messages);
