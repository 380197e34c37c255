namespace Crux.Operations.Lists;

/// <summary>The answer of <c>crux khan fmt</c>.</summary>
[AnswerOf("khan fmt")]
public sealed record KhanFormatJson(List<string> Changed);
