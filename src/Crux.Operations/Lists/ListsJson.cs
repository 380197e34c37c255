namespace Crux.Operations.Lists;

/// <summary>The answer of <c>crux lists</c>.</summary>
[AnswerOf("lists")]
public sealed record ListsJson(List<ListJson> Lists);
