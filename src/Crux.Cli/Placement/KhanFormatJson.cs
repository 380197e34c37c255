namespace Crux.Cli.Placement;

/// <summary>The answer of <c>crux khan fmt</c>.</summary>
internal sealed record KhanFormatJson(List<string> Changed);
