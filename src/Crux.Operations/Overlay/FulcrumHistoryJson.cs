namespace Crux.Operations.Overlay;

/// <summary><c>crux update history fulcrum --json</c>.</summary>
[AnswerOf("update history", When = "for fulcrum")]
public sealed record FulcrumHistoryJson(string Name, IReadOnlyList<FulcrumPastUpdateJson> Updates);
