namespace Crux.Cli.Info;

/// <summary>The answer of <c>crux info backup</c> and <c>restore</c>.</summary>
[AnswerOf("info backup", "info restore")]
internal sealed record InfoBackupJson(string File, string TakenAt, int Keys, long Revision);
