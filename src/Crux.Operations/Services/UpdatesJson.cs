namespace Crux.Operations.Services;

/// <summary>The answer of <c>crux update status</c> and <c>crux update history</c>.</summary>
[AnswerOf("update status", "update history")]
public sealed record UpdatesJson(List<UpdateJson> Updates);
