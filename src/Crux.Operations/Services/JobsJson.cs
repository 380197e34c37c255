using Crux.Intent;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>The answer of <c>crux jobs</c>.</summary>
[AnswerOf("jobs")]
public sealed record JobsJson(IReadOnlyList<JobsJson.Job> Jobs)
{
    public static Job Of(ServiceState job) =>
        new(
            job.Name,
            job.List,
            job.Job.Record.Schedule,
            At(job.Job.NextUnixMs),
            [.. job.Job.Record.Runs.Select(Of)],
            WaitsForOf(job)
        );

    private static string WaitsForOf(ServiceState job) => job.Unplaced > 0 ? "a node that can take it" : job.WaitsFor;

    private static Run Of(JobRun run) =>
        new(
            run.Number,
            run.Cause,
            run.EndedUnixMs == 0 ? "running"
                : run.Failure.Length > 0 ? "failed"
                : "succeeded",
            Words.At(run.StartedUnixMs),
            At(run.EndedUnixMs),
            run.Failure
        );

    private static string? At(long unixMs) => unixMs == 0 ? null : Words.At(unixMs);

    public sealed record Job(
        string Name,
        string List,
        string Schedule,
        string? NextAt,
        IReadOnlyList<Run> Runs,
        string WaitsFor
    );

    public sealed record Run(long Number, string Cause, string State, string StartedAt, string? EndedAt, string Reason);
}
