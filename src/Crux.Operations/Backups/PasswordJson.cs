namespace Crux.Operations.Backups;

/// <summary>The answer of <c>crux backup password</c>.</summary>
[AnswerOf("backup password")]
public sealed record PasswordJson(string Password);
