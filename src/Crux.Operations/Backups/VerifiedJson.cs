namespace Crux.Cli.Backups;

/// <summary>The answer of <c>crux backup verify</c>.</summary>
[AnswerOf("backup verify")]
internal sealed record VerifiedJson(int Snapshots);
