namespace Crux.Operations.Backups;

/// <summary>The backup target; its repository is null if none is set.</summary>
[AnswerOf("backup target set", "backup target claim", "backup target rm")]
public sealed record TargetJson(string? Repository);
