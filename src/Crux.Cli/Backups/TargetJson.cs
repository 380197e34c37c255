namespace Crux.Cli.Backups;

/// <summary>The backup target; its repository is null if none is set.</summary>
internal sealed record TargetJson(string? Repository);
