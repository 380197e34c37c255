namespace Crux.Cli.Backups;

/// <summary>Snapshots that were listed, taken, restored or deleted.</summary>
internal sealed record SnapshotsJson(IReadOnlyList<SnapshotJson> Snapshots);
