namespace Crux.Cli.Backups;

/// <summary>The answer of <c>crux backup password</c>.</summary>
internal sealed record PasswordJson(string Password);
