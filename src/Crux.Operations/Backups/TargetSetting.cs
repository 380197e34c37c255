namespace Crux.Operations.Backups;

/// <summary>Where backups go, and when.</summary>
/// <param name="Keep">How many scheduled snapshots of each part stay.</param>
public sealed record TargetSetting(TargetPlace Place, string Cron, string Zone, int Keep);
