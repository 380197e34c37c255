namespace Crux.Cli.Json;

/// <summary>The answer of <c>crux node safe-to-stop</c>.</summary>
[AnswerOf("node safe-to-stop")]
internal sealed record SafeToStopJson(string Node, bool Safe, IReadOnlyList<string> Reasons);
