using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Google.Protobuf;

namespace Crux.Scheduling.Jobs;

/// <summary>Keeps a rollback from running a <c>once</c> job again that had succeeded in the revision which it brings back.</summary>
/// <remarks>An old migration does not know the newer schema. One that had not succeeded runs as usual, since its services need it.</remarks>
public sealed class FinishedJobs
{
    private readonly IntentSnapshot _intent;
    private readonly ListRevision _target;

    /// <param name="intent">With the list and its manifests.</param>
    /// <param name="list">That of <paramref name="target"/>.</param>
    public FinishedJobs(IntentSnapshot intent, AppliedList list, ListRevision target)
    {
        _intent = intent;
        _target = target;
        Jobs =
        [
            .. HistoryBook
                .OnceJobsOf(_intent.Bound(list))
                .Where((job, index) => target.FinishedJobs.ElementAtOrDefault(index) || HasEverSucceeded(job))
                .Where(job => !JobCalendar.HasSucceeded(job, RecordOf(job))),
        ];
    }

    /// <summary>Those that proctor would run otherwise.</summary>
    public IReadOnlyList<ListedService> Jobs { get; }

    /// <summary>Of <see cref="Jobs"/>, those whose present run the rollback ends.</summary>
    public IEnumerable<ListedService> WithRun => Jobs.Where(job => JobCalendar.CurrentOf(RecordOf(job)) is not null);

    /// <summary>The writes that go into the rollback's transaction.</summary>
    public List<InfoWrite> ToWrites(long nowUnixMs) =>
        Jobs.Count == 0
            ? []
            :
            [
                // The lock fails a late write of proctor.
                new(IntentKeys.RolloutsLock, []),
                .. Jobs.Select(job => new InfoWrite(
                    IntentKeys.Jobs + job.Name,
                    AsFinished(job, nowUnixMs).ToByteArray()
                )),
            ];

    private JobRecord? RecordOf(ListedService job) => _intent.Jobs.GetValueOrDefault(job.Name);

    private bool HasEverSucceeded(ListedService job) => LastSuccessOf(job) > 0;

    private long LastSuccessOf(ListedService job) =>
        RestoredData.LastSuccessOf(RecordOf(job), job.Digest + job.FilesDigest);

    private JobRecord AsFinished(ListedService job, long nowUnixMs)
    {
        var before = RecordOf(job);
        var record = JobCalendar.AsSucceeded(job.Name, _intent, nowUnixMs);
        record.Runs[0].Cause = RevisionCauses.Rollback;
        record.Runs[0].Digest = job.Digest + job.FilesDigest;
        // Its record may have forgotten that run, which has then followed the apply.
        record.Runs[0].OriginalUnixMs = HasEverSucceeded(job) ? LastSuccessOf(job) : _target.UnixMs;
        // A snapshot from before that run still has it run again.
        record.RestoredAt = before is { Succeeded: true } ? before.RestoredAt : 0;
        if (JobCalendar.CurrentOf(before) is not null)
            record.Runs[1].Failure = "a rollback has ended it";
        while (record.Runs.Count > JobCalendar.MaxRuns)
            record.Runs.RemoveAt(JobCalendar.MaxRuns);
        // Its success says nothing of a volume that has begun empty since, unless a later version has succeeded on that.
        record.EmptiedAt = Math.Max(_target.ReplacedAt, before is { Succeeded: true } ? before.EmptiedAt : 0);
        return record;
    }
}
