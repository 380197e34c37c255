namespace Crux.Operations.Backups;

/// <summary>The answer of <c>crux backup verify</c>.</summary>
[AnswerOf("backup verify")]
public sealed record VerifiedJson(int Snapshots);
