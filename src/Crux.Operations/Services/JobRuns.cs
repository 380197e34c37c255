using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Operations.Services;

/// <summary>Lists the jobs with their runs, and starts a run.</summary>
public static class JobRuns
{
    /// <summary>The job of this name, or all if the name is empty.</summary>
    public static async Task<Outcome<JobsJson>> ListAsync(
        Session session,
        string wanted,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);

        var state = await client.GetStateAsync(
            new StateRequest { Service = wanted, OmitInstances = true },
            cancellationToken
        );
        var jobs = state.Services.Where(service => service.Job is not null).ToList();
        if (state.Unavailable.Length > 0)
            throw new Failure(ExitCode.Refused, state.Unavailable);
        PlacementText.DemandPlanned(state, wanted);
        if (wanted.Length > 0 && jobs.Count == 0)
            throw new Failure(ExitCode.No, $"No list has a job '{wanted}'. 'crux jobs' shows them.");
        foreach (var job in jobs)
            session.Warn(
                job.Unplaced > 0 ? PlacementText.Shortfall(job.Name, job.Wanted, job.Unplaced, job.Rules)
                : job.WaitsFor.Length > 0 ? $"{job.Name} waits for {job.WaitsFor.TrimEnd('.')}."
                : job.Job.Problem
            );
        return new JobsJson(jobs.ConvertAll(JobsJson.Of));
    }

    public static async Task<Outcome<ChangeResult>> StartAsync(
        Session session,
        ServiceRequest request,
        CancellationToken cancellationToken
    )
    {
        var client = new PlacementClient(session);
        var job = request.Name;
        var reply = await client.Calls.RunJobAsync(new NameRequest { Name = job }, client.Options(cancellationToken));
        return await Waiting.FinishAsync(
            client,
            reply,
            $"Starting a run of {job}.",
            request.Wait,
            new StateRequest { Service = job },
            state => Judge(state, reply.Revision),
            cancellationToken
        );
    }

    public static string FailureOf(string job, JobRun run) =>
        $"Run {run.Number} of {job}: {run.Failure}. See 'crux logs {job}'; 'crux job run {job}' tries again.";

    private static WaitVerdict Judge(PlacementState state, long request)
    {
        if (state.Services is not [{ Job: not null } job])
            return new WaitVerdict(false, "") { Problem = "No list has the job any more. See 'crux lists'." };
        if (job.Job.Record.Runs.LastOrDefault(it => it.Request >= request) is { EndedUnixMs: > 0 } run)
        {
            var took = SpanText.Brief(TimeSpan.FromMilliseconds(run.EndedUnixMs - run.StartedUnixMs));
            return new WaitVerdict(run.Failure.Length == 0, $"run {run.Number} succeeded in {took}")
            {
                Problem = run.Failure.Length == 0 ? null : FailureOf(job.Name, run),
                FailedRun = run.Failure.Length == 0 ? null : (job.Name, run),
                ShowsInstances = false,
            };
        }
        return new WaitVerdict(false, $"{job.Ready} of {job.Wanted} finished")
        {
            Problem = job.Unplaced > 0 ? PlacementText.Shortfall(job.Name, job.Wanted, job.Unplaced, job.Rules) : null,
            MayPass = true,
            HasOwnDeadline = state.Instances.Count > 0,
        };
    }
}
