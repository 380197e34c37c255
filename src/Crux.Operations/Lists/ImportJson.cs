namespace Crux.Operations.Lists;

/// <summary>A translated Compose project.</summary>
/// <param name="List">Null if it was refused.</param>
[AnswerOf("import")]
public sealed record ImportJson(string Name, string? List, List<ComposeMessageJson> Messages);
