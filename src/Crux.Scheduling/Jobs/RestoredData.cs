using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Khan.Model;

namespace Crux.Scheduling.Jobs;

/// <summary>Whether a restore has taken the data of a <c>once</c> job back to before its last success, so that it must run again.</summary>
/// <param name="RestoredAt">The revision of the newest restore of that data; 0 if there was none.</param>
/// <param name="IsUndone">Whether a snapshot lacks what the job has done, and the job has not run since its restore.</param>
/// <param name="IsInUse">
/// Whether a service that writes to that data should run. Until then the job waits, so that the operator can roll its list back first.
/// </param>
public readonly record struct RestoredData(long RestoredAt, bool IsUndone, bool IsInUse)
{
    public bool IsDue => IsUndone && IsInUse;

    /// <summary>Of its own storage, and that of the services which it runs after: directly, or through others of its list.</summary>
    public static RestoredData Of(ListedService job, IntentSnapshot intent)
    {
        var mayHaveData =
            job.Statement
            is { After.Count: > 0 }
                or { Program.HasStorage: true }
                or { Program.NamedVolumes.Count: > 0 };
        if (job.Statement.Schedule is not null || !mayHaveData)
            return default;
        var listed = (intent.Lists.GetValueOrDefault(job.List)?.Services ?? []).ToDictionary(it => it.Name);
        var users = JobData.ListPrerequisites(job, intent).Prepend(job.Name);
        var restores = users.SelectMany(name => ListRestores(name, listed.GetValueOrDefault(name), intent)).ToList();
        if (restores.Count == 0)
            return default;

        var record = intent.Jobs.GetValueOrDefault(job.Name);
        var finishedUnixMs = record is { Succeeded: true } ? LastSuccessOf(record) : 0;
        var undoing = restores.FindAll(it => it.RestoredAt > record?.RestoredAt && it.SnapshotUnixMs < finishedUnixMs);
        return new(restores.Max(it => it.RestoredAt), undoing.Count > 0, undoing.Exists(it => HasWriter(it, intent)));
    }

    /// <summary>When a version of a job has last succeeded; 0 if the record does not say.</summary>
    /// <param name="digest">As in <see cref="JobRun.Digest"/>; null for any version.</param>
    public static long LastSuccessOf(JobRecord? record, string? digest = null) =>
        record?.Runs.FirstOrDefault(run =>
            run is { EndedUnixMs: > 0, Failure: "" } && (digest ?? run.Digest) == run.Digest
        ) switch
        {
            null => 0,
            { OriginalUnixMs: > 0 } ofRollback => ofRollback.OriginalUnixMs,
            var run => run.EndedUnixMs,
        };

    /// <param name="service">Null if it is in another list.</param>
    private static IEnumerable<Restore> ListRestores(string name, ListedService? service, IntentSnapshot intent)
    {
        var program = service?.Statement.Program;
        var own = intent
            .VolumeIds.GetValueOrDefault(name, [])
            .Where(id => service is null || intent.NamedVolumesAt(name).All(it => $"{it.Volume.Id}" != id))
            .GroupBy(id => VolumeId.TryParse(id, out var volume) ? volume.Name : "", id => intent.Volumes[id])
            .Select(copies => Restore.Of(copies, other => other.Name == name));
        var named =
            from mount in program?.NamedVolumes ?? []
            from volume in intent.ListVolumes.GetValueOrDefault(service!.List)?.Volumes ?? []
            where !mount.IsReadOnly && volume.Name == mount.Name && intent.Volumes.ContainsKey($"{volume.Id}")
            select Restore.Of([intent.Volumes[$"{volume.Id}"]], other =>
                other.List == service!.List
                && other.Statement.Program.NamedVolumes.Any(it => it.Name == mount.Name && !it.IsReadOnly)
            );
        // A job has the path of a service, and the snapshots are that service's.
        var mounts =
            from mount in program?.StorageMounts ?? []
            from binding in intent.Mounts
            where binding.Value.RestoredAt > 0 && binding.Value.Path == mount.Source
            let owner = VolumeId.TryParse(binding.Key, out var id) ? id.Service : ""
            where owner == name || intent.Lists[service!.List].Services.Any(it => it.Name == owner)
            select Restore.Of([binding.Value], other => other.Name == owner);
        return own.Concat(named).Concat(mounts).OfType<Restore>();
    }

    // Data that only jobs write to has no service to wait for.
    private static bool HasWriter(Restore restore, IntentSnapshot intent)
    {
        var writers = intent.Services.Where(it => !it.IsJob && restore.IsWrittenBy(it)).ToList();
        return writers.Count == 0
            || writers.Exists(it => it.Statement is not { Count: Count.Number { Value: 0 }, Min: 0 });
    }

    private sealed record Restore(long RestoredAt, long SnapshotUnixMs, Func<ListedService, bool> IsWrittenBy)
    {
        // A replica that is restored alone gets the rest from the others.
        public static Restore? Of(IEnumerable<VolumeBinding> copies, Func<ListedService, bool> isWrittenBy)
        {
            var all = copies.ToList();
            return all.TrueForAll(it => it.RestoredAt > 0)
                ? new(all.Max(it => it.RestoredAt), all.Max(it => it.SnapshotUnixMs), isWrittenBy)
                : null;
        }
    }
}
