using Crux.Operations;

namespace Crux.Cli.Json;

/// <summary>The answer of <c>crux begat</c>.</summary>
[AnswerOf("begat")]
internal sealed record BuildJson(
    int Built,
    int Fetched,
    int Current,
    int Failed,
    List<string> Published,
    List<StepJson> Steps
);
