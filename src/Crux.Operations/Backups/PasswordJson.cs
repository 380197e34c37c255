namespace Crux.Cli.Backups;

/// <summary>The answer of <c>crux backup password</c>.</summary>
[AnswerOf("backup password")]
internal sealed record PasswordJson(string Password);
