using System.CommandLine;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations.Services;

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
        command
            .Reads(terminal, options, values => values.Get(name) ?? "")
            .Answers(JobRuns.ListAsync, (screen, wanted, answer) =>
                Write(screen, answer.Jobs, withRuns: wanted.Length > 0)
            );
        return command;
    }

    public static Command CreateJob(Terminal terminal, GlobalOptions options)
    {
        var name = new Argument<string>("JOB") { Description = "A job from 'crux jobs'" };
        var waiting = new WaitOptions("the run has succeeded");
        (string, string)[] examples = [("crux job run backup1 --wait", "exit code 1 if it fails")];
        var start = new TaughtCommand("run", "Runs a job now, or after its present run.", Traits.ChangesNamed)
        {
            Arguments = { name },
            Examples = examples,
        };
        waiting.AddTo(start);
        start
            .Reads(terminal, options, values => new ServiceRequest(values.GetNonEmpty(name)!, waiting.Read(values)))
            .AnswersChange(JobRuns.StartAsync);
        return new TaughtCommand("job", "Runs a job by hand.", Traits.InHorde)
        {
            Subcommands = { start },
            Examples = examples,
        };
    }

    private static void Write(Terminal terminal, IReadOnlyList<JobsJson.Job> jobs, bool withRuns)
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
