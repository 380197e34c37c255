namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux update status</c> and <c>crux update history</c>.</summary>
[AnswerOf("update status", "update history")]
internal sealed record UpdatesJson(List<UpdateJson> Updates);
