namespace Crux.Operations.Services;

/// <summary>One line of <c>crux exec --json</c>: a piece of output, or at last the exit code.</summary>
[AnswerOf("exec")]
public sealed record ExecJson(string Output, string ErrorOutput, int? ExitCode);
