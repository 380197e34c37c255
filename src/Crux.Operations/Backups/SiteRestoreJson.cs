namespace Crux.Operations.Backups;

/// <summary>The answer of <c>crux backup restore</c>.</summary>
[AnswerOf("backup restore")]
public sealed record SiteRestoreJson(SnapshotJson Site, IReadOnlyList<string> Plan, bool Restored);
