using Crux.Backups;

namespace Crux.Operations.Backups;

/// <summary>Snapshots that were listed, taken, restored or deleted.</summary>
[AnswerOf("backup now", "backup ls", "backup rm", "volume snapshot", "volume snapshots", "volume restore")]
public sealed record SnapshotsJson(IReadOnlyList<SnapshotJson> Snapshots)
{
    public static SnapshotsJson Of(List<Snapshot> snapshots) => new(snapshots.ConvertAll(SnapshotJson.Of));
}
