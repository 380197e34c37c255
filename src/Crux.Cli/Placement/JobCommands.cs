using System.CommandLine;
using Crux.Cli.Text;
using Crux.Intent;
using Crux.Placement;
using Crux.Scheduling;

namespace Crux.Cli.Placement;

/// <summary><c>crux jobs</c> and <c>crux job run</c>.</summary>
internal static class JobCommands
{
    public static Command CreateJobs(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string?>("JOB")
        {
            Description = "Show this job's last 20 runs",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var command = new TaughtCommand(
            "jobs",
            "Lists the jobs, with their last and next runs.",
            Traits.InHorde | Traits.OnlyReads
        )
        {
            Arguments = { name },
            Examples = [("crux jobs", "times are in UTC"), ("crux jobs backup1", "its history")],
        };
        command.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var (run, wanted) = (client.Run, client.Run.Parsed.GetValue(name) ?? "");
                var state = await client.GetStateAsync(
                    new StateRequest { Service = wanted, OmitInstances = true },
                    stop
                );
                var jobs = state.Services.Where(service => service.Job is not null).ToList();
                if (state.Unavailable.Length > 0)
                    throw new Failure(ExitCode.Refused, state.Unavailable);
                PlacementText.DemandPlanned(state, wanted);
                if (wanted.Length > 0 && jobs.Count == 0)
                    throw new Failure(ExitCode.No, $"No list has a job '{wanted}'. 'crux jobs' shows them.");
                run.Answer(
                    () => new JobsJson(jobs.ConvertAll(JobsJson.Of)),
                    screen => Write(screen, jobs.ConvertAll(JobsJson.Of), withRuns: wanted.Length > 0)
                );
                foreach (var job in jobs)
                    run.Warn(
                        job.Unplaced > 0 ? PlacementText.Shortfall(job.Name, job.Wanted, job.Unplaced, job.Rules)
                        : job.WaitsFor.Length > 0 ? $"{job.Name} waits for {job.WaitsFor.TrimEnd('.')}."
                        : job.Job.Problem
                    );
                return ExitCode.Ok;
            }));
        return command;
    }

    public static Command CreateJob(Terminal terminal, GlobalOptions options)
    {
        var name = UnsetVariable.Refuse(new Argument<string>("JOB") { Description = "A job from 'crux jobs'" });
        var waiting = new Waiting("the run has succeeded");
        (string, string)[] examples = [("crux job run backup1 --wait", "exit code 1 if it fails")];
        var start = new TaughtCommand("run", "Runs a job now, or after its present run.", Traits.ChangesNamed)
        {
            Arguments = { name },
            Examples = examples,
        };
        waiting.AddTo(start);
        start.SetAction(PlacementClient.Action(terminal, options, async (client, stop) =>
            {
                var job = client.Run.Parsed.GetValue(name)!;
                var reply = await client.Calls.RunJobAsync(new NameRequest { Name = job }, client.Options(stop));
                return await waiting.FinishAsync(
                    client,
                    reply,
                    $"Starting a run of {job}.",
                    waiting.IsAsked(client.Run),
                    new StateRequest { Service = job },
                    state => Judge(state, reply.Revision),
                    stop
                );
            }));
        return new TaughtCommand("job", "Runs a job by hand.", Traits.InHorde)
        {
            Subcommands = { start },
            Examples = examples,
        };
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

    private static void Write(Terminal terminal, List<JobsJson.Job> jobs, bool withRuns)
    {
        if (jobs.Count == 0)
        {
            terminal.Out.WriteLine("No list has a job.");
            return;
        }
        var table = new TextTable("NAME", "SCHEDULE", "LAST RUN", "STATE", "NEXT RUN");
        foreach (var (job, last) in jobs.Select(job => (job, job.Runs.Count > 0 ? job.Runs[0] : null)))
            table.Add(
                new Cell(job.Name, Tone.Strong),
                job.Schedule.Length > 0 ? job.Schedule : "once",
                Brief(last?.StartedAt),
                StateOf(job, last),
                Brief(job.NextAt)
            );
        table.Write(terminal);
        if (!withRuns || jobs[0].Runs.Count == 0)
            return;
        var runs = new TextTable("RUN", "CAUSE", "STARTED", "ENDED", "STATE", "");
        foreach (var run in jobs[0].Runs)
            runs.Add(
                $"{run.Number}",
                run.Cause,
                Brief(run.StartedAt),
                Brief(run.EndedAt),
                StateOf(jobs[0], run),
                run.Reason
            );
        terminal.Out.WriteLine();
        runs.Write(terminal);

        static string Brief(string? time) =>
            time is null ? "-" : time[..time.IndexOf('.', StringComparison.Ordinal)] + "Z";

        // The released JSON calls every open run "running".
        static Cell StateOf(JobsJson.Job job, JobsJson.Run? run) =>
            run is { EndedAt: null } && job.WaitsFor.Length > 0
                ? new("waiting", Tone.Bad)
                : new(
                    run?.State ?? "-",
                    run?.EndedAt is null ? Tone.Faint
                        : run.Reason.Length > 0 ? Tone.Bad
                        : Tone.Good
                );
    }
}
