namespace Crux.Cli.Backups;

/// <summary>The answer of <c>crux backup restore</c>.</summary>
[AnswerOf("backup restore")]
internal sealed record SiteRestoreJson(SnapshotJson Site, IReadOnlyList<string> Plan, bool Restored);
