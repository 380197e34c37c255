using System.Diagnostics.Metrics;
using Crux.Scheduling;
using Crux.Scheduling.Replication;

namespace Crux.Monitoring.Telemetry;

/// <summary>The leader's instruments for volumes with two copies. Their names are a contract: see docs/guides/monitoring.md.</summary>
internal static class CopyMetrics
{
    private static readonly string[] States =
    [
        CopyStates.Current,
        CopyStates.Syncing,
        CopyStates.Behind,
        CopyStates.Pending,
        CopyStates.Away,
        CopyStates.Failed,
    ];

    /// <param name="volumes">None unless this node leads.</param>
    public static void AddTo(Meter meter, Func<IEnumerable<VolumeState>> volumes)
    {
        AddOfFolders("crux.volume.redundant", null, "1 if either node of a folder may be lost now.", it =>
            it.Redundant ? 1 : 0
        );
        AddOfFolders("crux.volume.size", "By", "The sum of the sizes of its volumes.", it => it.SizeBytes);
        AddOfFolders("crux.volume.used", "By", "What its file system holds.", it =>
            it.TotalBytes > 0 ? it.TotalBytes - it.FreeBytes : null
        );
        AddOfFolders("crux.volume.free", "By", "What its file system has left.", it =>
            it.TotalBytes > 0 ? it.FreeBytes : null
        );
        AddOfCopies("crux.volume.copy.primary", null, "1 for the copy that serves.", it => it.Primary ? 1 : 0);
        AddOfCopies("crux.volume.copy.behind", "By", "What a copy that is syncing has yet to get.", it =>
            it.OutOfSyncBytes
        );
        meter.CreateObservableGauge(
            "crux.volume.copy.state",
            MeasureStates,
            null,
            "1 for the state that a copy is in."
        );

        IEnumerable<(string Folder, ReplicaState State)> Folders() =>
            volumes()
                .Where(it => it.Replicas is not null)
                .Select(it => (Folder: it.Id[..it.Id.LastIndexOf('.')], it.Replicas))
                .DistinctBy(it => it.Folder);

        void AddOfFolders(string name, string? unit, string description, Func<ReplicaState, long?> value) =>
            meter.CreateObservableGauge(
                name,
                () =>
                    from it in Folders()
                    where value(it.State) is not null
                    select new Measurement<long>(value(it.State)!.Value, Tag("folder", it.Folder)),
                unit,
                description
            );

        void AddOfCopies(string name, string? unit, string description, Func<CopyState, long> value) =>
            meter.CreateObservableGauge(
                name,
                () =>
                    from it in Folders()
                    from copy in it.State.Copies
                    select new Measurement<long>(value(copy), Tag("folder", it.Folder), Tag("holder", copy.Node)),
                unit,
                description
            );

        IEnumerable<Measurement<long>> MeasureStates() =>
            from it in Folders()
            from copy in it.State.Copies
            from state in States
            select new Measurement<long>(
                state == copy.State ? 1 : 0,
                Tag("folder", it.Folder),
                Tag("holder", copy.Node),
                Tag("state", state)
            );
    }

    private static KeyValuePair<string, object?> Tag(string key, string value) => new($"crux.{key}", value);
}
