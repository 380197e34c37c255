using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Jobs;

/// <summary>Decides when a job's next run begins. Runs never overlap, and all times that were missed make one run.</summary>
public static class JobCalendar
{
    public const uint Version = 1;

    /// <summary>Older runs are forgotten.</summary>
    internal const int MaxRuns = 20;

    /// <summary>A stored time so far ahead came from a wrong clock, and must not stop the schedule.</summary>
    private const long MaxAheadMs = 24 * 3_600_000;

    /// <summary>The run that is under way; null if none is.</summary>
    public static JobRun? CurrentOf(JobRecord? record) =>
        record is { Version: Version, Runs: [{ EndedUnixMs: 0 } run, ..] } ? run : null;

    /// <summary>Whether it has succeeded. With <c>rerun on change</c>, the success of another version does not count.</summary>
    /// <remarks>Other names in its private network don't make it another version. They only give a failed job a new run.</remarks>
    public static bool HasSucceeded(ListedService job, JobRecord? record) =>
        record is { Succeeded: true }
        && !(
            job is { Statement: { Schedule: null, Program.RerunsOnChange: true } }
            && record.Runs is [{ Digest.Length: > 0 } last, ..]
            && !last.Digest.StartsWith(job.Digest + job.TemplatesDigest, StringComparison.Ordinal)
        );

    /// <summary>Whether a job has succeeded, and on the data that its services have now.</summary>
    public static bool IsDone(ListedService job, IntentSnapshot intent) =>
        intent.Jobs.GetValueOrDefault(job.Name) is { } record
        && HasSucceeded(job, record)
        && JobData.Of(job, intent) is { IsMissing: false } data
        && data.EmptiedAt <= record.EmptiedAt
        && !RestoredData.Of(job, intent).IsDue;

    /// <summary>Whether a run may begin now. One that counts nodes would leave out those that are missing.</summary>
    public static bool MayBegin(ListedService job, Restraint restraint) =>
        restraint != Restraint.StoreInDoubt && (restraint != Restraint.NodesMissing || !job.Statement.CountsNodes);

    /// <summary>The fewest indexes that must succeed in the current run. A node that is lost with one of them does not lower that.</summary>
    public static int LeastOf(ListedService job, IntentSnapshot intent, IReadOnlyList<Absence> absent) =>
        job.Statement.CountsNodes && absent.Any(node => node.MayRun(job.List))
            ? CurrentOf(intent.Jobs.GetValueOrDefault(job.Name))?.Wanted ?? 0
            : 0;

    /// <summary>A copy of the job's record as it should be now, with a new run if one is due.</summary>
    /// <param name="mayBegin">If false, a run that is due stays so.</param>
    public static JobState Advance(ListedService job, IntentSnapshot intent, long nowUnixMs, bool mayBegin = true)
    {
        var (schedule, record) = (
            job.Statement.Schedule,
            intent.Jobs.GetValueOrDefault(job.Name)?.Clone() ?? new JobRecord { Version = Version }
        );
        var state = new JobState { Record = record };
        if (record.Version != Version)
            return new JobState
            {
                Record = record,
                Problem = "The leader's fulcrum can't read the job's record. Upgrade it.",
            };
        if (record.Schedule != (schedule?.ToString() ?? "") || record.ScheduledUntilUnixMs > nowUnixMs + MaxAheadMs)
            (record.Schedule, record.ScheduledUntilUnixMs) = (schedule?.ToString() ?? "", nowUnixMs);
        var (last, request) = (record.Runs.FirstOrDefault() ?? new(), intent.JobRequests.GetValueOrDefault(job.Name));
        var data = JobData.Of(job, intent);
        var hasNewData = data.EmptiedAt > record.EmptiedAt && record.Runs.Count > 0;
        var hasOlderData = RestoredData.Of(job, intent).IsDue;
        var cause =
            FindNext() is > 0 and var due && due <= nowUnixMs ? "schedule"
            : request > last.Request
                ? (request == intent.RevisionOf(IntentKeys.Lists + job.List) ? "apply" : "operator")
            : hasNewData ? "new data"
            : hasOlderData ? "restored data"
            : schedule is null && !HasSucceeded(job, record) && last.Digest != job.Digest + job.FilesDigest ? "apply"
            : null;
        if (cause is null || !mayBegin || CurrentOf(record) is not null)
            return state;
        record.Succeeded = HasSucceeded(job, record) && !hasNewData && !hasOlderData;
        record.Runs.Insert(
            0,
            new JobRun
            {
                Number = last.Number + 1,
                Cause = cause,
                StartedUnixMs = nowUnixMs,
                Digest = job.Digest + job.FilesDigest,
                Request = request,
            }
        );
        while (record.Runs.Count > MaxRuns)
            record.Runs.RemoveAt(MaxRuns);
        record.Done.Clear();
        record.ScheduledUntilUnixMs = Math.Max(record.ScheduledUntilUnixMs, nowUnixMs);
        FindNext();
        return state;

        long FindNext()
        {
            if (schedule is null)
                return 0;
            if (TimeZoneInfo.TryFindSystemTimeZoneById(schedule.Zone, out var zone))
                return state.NextUnixMs = schedule
                    .NextAfter(DateTimeOffset.FromUnixTimeMilliseconds(record.ScheduledUntilUnixMs), zone)
                    ?.ToUnixTimeMilliseconds()
                    ?? 0;
            state.Problem =
                $"The leader does not know the time zone {schedule.Zone}, so {job.Name} is not scheduled. Install tzdata on all nodes.";
            return 0;
        }
    }

    /// <summary>The record of a <c>once</c> job that an operator says has succeeded, although group info does not know of it.</summary>
    public static JobRecord AsSucceeded(string job, IntentSnapshot intent, long nowUnixMs)
    {
        var record = intent.Jobs.GetValueOrDefault(job) is { Version: Version } stored
            ? stored.Clone()
            : new JobRecord { Version = Version };
        var last = record.Runs.FirstOrDefault() ?? new();
        // A finished run that has taken the last request, so that neither it nor a run under way goes on.
        var run = new JobRun
        {
            Number = last.Number + 1,
            Cause = "operator",
            StartedUnixMs = nowUnixMs,
            EndedUnixMs = nowUnixMs,
        };
        run.Request = intent.JobRequests.GetValueOrDefault(job);
        CurrentOf(record)?.EndedUnixMs = nowUnixMs;
        record.Runs.Insert(0, run);
        record.Succeeded = true;
        record.EmptiedAt = intent.Revision;
        record.RestoredAt = intent.Revision;
        return record;
    }

    /// <summary>The keys of jobs that no list has any more. A finished <c>once</c> job keeps its record, so that it does not run again if its list returns.</summary>
    public static IEnumerable<string> FindUnused(IntentSnapshot intent)
    {
        var listed = intent.Services.Where(service => service.IsJob).Select(service => service.Name).ToHashSet();
        return intent.Lists.Values.Any(list => list.Problem is not null)
            ? []
            :
            [
                .. intent
                    .Jobs.Where(it => !listed.Contains(it.Key) && it.Value is not { Schedule: "", Succeeded: true })
                    .Select(it => IntentKeys.Jobs + it.Key),
                .. intent.JobRequests.Keys.Except(listed).Select(name => IntentKeys.JobRequests + name),
            ];
    }
}
