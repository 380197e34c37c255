namespace Crux.Cli.Overlay;

/// <summary><c>crux update history fulcrum --json</c>.</summary>
[AnswerOf("update history", When = "for fulcrum")]
internal sealed record FulcrumHistoryJson(string Name, IReadOnlyList<FulcrumPastUpdateJson> Updates);
