namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux update status</c> and <c>crux update history</c>.</summary>
internal sealed record UpdatesJson(List<UpdateJson> Updates);
