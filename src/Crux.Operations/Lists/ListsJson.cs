namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux lists</c>.</summary>
[AnswerOf("lists")]
internal sealed record ListsJson(List<ListJson> Lists);
