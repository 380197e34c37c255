namespace Crux.Operations.Flock;

/// <summary>The answer of <c>crux node safe-to-stop</c>.</summary>
[AnswerOf("node safe-to-stop")]
public sealed record SafeToStopJson(string Node, bool Safe, IReadOnlyList<string> Reasons);
