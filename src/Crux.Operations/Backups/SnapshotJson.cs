using Crux.Backups;

namespace Crux.Operations.Backups;

/// <summary>One snapshot.</summary>
public sealed record SnapshotJson(
    string Id,
    string Subject,
    string Time,
    IReadOnlyList<string> Volumes,
    string Node,
    long Bytes,
    long AddedBytes,
    long FrozenMs,
    int MissingFiles,
    bool Manual
)
{
    public static SnapshotJson Of(Snapshot it) =>
        new(
            it.Id,
            it.Subject,
            Words.At(it.UnixMs),
            [.. it.Volumes],
            it.Node,
            it.Bytes,
            it.AddedBytes,
            it.FrozenMs,
            it.MissingFiles,
            it.IsManual
        );
}
