using Crux.Backups;
using Crux.Cli.Text;

namespace Crux.Cli.Backups;

/// <summary>One snapshot.</summary>
internal sealed record SnapshotJson(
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
