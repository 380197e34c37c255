namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux khan fmt</c>.</summary>
[AnswerOf("khan fmt")]
internal sealed record KhanFormatJson(List<string> Changed);
