using Crux.Intent;
using Crux.Scheduling;

namespace Crux.Monitoring;

/// <summary>What the metrics and the pages about all services need of one, so that thousands fit into one message.</summary>
internal static class ServiceBrief
{
    /// <summary>Further nodes that a rollout can't ask are only counted.</summary>
    private const int MaxUnknownNodes = 3;

    /// <summary>A longer reason is cut. The page of the service has all of it.</summary>
    private const int MaxTextLength = 160;

    /// <summary>A copy, because the state shares its jobs and rollouts with proctor's snapshot.</summary>
    public static ServiceState Of(ServiceState service)
    {
        var brief = new ServiceState
        {
            Name = service.Name,
            List = service.List,
            Instance = service.Instance,
            Wanted = service.Wanted,
            Unplaced = service.Unplaced,
            Ready = service.Ready,
            Crashing = service.Crashing,
            Load = service.Load is { } load ? new() { Asleep = load.Asleep, Limit = load.Limit } : null,
            Rollout = service.Rollout is { } rollout ? Of(rollout) : null,
            Job = service.Job is { } job ? Of(job) : null,
        };
        if (service.HasServing)
            brief.Serving = service.Serving;
        return brief;
    }

    private static RolloutState Of(RolloutState rollout)
    {
        var unnamed = rollout.UnknownNodes.Count - MaxUnknownNodes;
        return new()
        {
            Summary = new RolloutSummary(rollout.Summary)
            {
                Reason = Cut(rollout.Summary.Reason),
                FailedId = "",
                FailedNode = "",
            },
            State = rollout.State,
            StateId = rollout.StateId,
            Instances = rollout.Instances,
            Rungs = { rollout.Rungs },
            UnknownNodes =
            {
                rollout.UnknownNodes.Take(MaxUnknownNodes).Concat(unnamed > 0 ? [$"and {unnamed} more"] : []),
            },
            WaitsFor = Cut(rollout.WaitsFor),
        };
    }

    private static JobState Of(JobState job) =>
        new()
        {
            Record = job.Record is { } record ? Of(record) : null,
            NextUnixMs = job.NextUnixMs,
            Problem = Cut(job.Problem),
        };

    // Only the newest run can be under way, so two runs include the last one that has ended.
    private static JobRecord Of(JobRecord record) =>
        new()
        {
            Schedule = record.Schedule,
            Succeeded = record.Succeeded,
            Runs = { record.Runs.Take(2).Select(run => new JobRun(run) { Failure = Cut(run.Failure), Digest = "" }) },
        };

    private static string Cut(string text) => text.Length > MaxTextLength ? $"{text[..MaxTextLength]}…" : text;
}
