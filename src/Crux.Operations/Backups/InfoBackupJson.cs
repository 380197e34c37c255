namespace Crux.Operations.Backups;

/// <summary>The answer of <c>crux info backup</c> and <c>restore</c>.</summary>
[AnswerOf("info backup", "info restore")]
public sealed record InfoBackupJson(string File, string TakenAt, int Keys, long Revision);
