namespace Crux.Cli.Overlay;

/// <summary><c>crux update history fulcrum --json</c>.</summary>
internal sealed record FulcrumHistoryJson(string Name, IReadOnlyList<FulcrumPastUpdateJson> Updates);
