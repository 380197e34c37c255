using System.CommandLine;
using System.Text;
using Crux.Begat;
using Crux.Begat.Rules;
using Crux.Begat.Storage;
using Crux.Cli.Running;
using Crux.Cli.Text;
using Crux.Operations;
using Crux.Operations.Lists;
using Crux.Operations.Services;

namespace Crux.Cli.Begat;

/// <summary><c>crux begat</c>: builds the targets of a Begatfile, alone or with a flock's cache.</summary>
internal sealed class BegatCommand(GlobalOptions options)
{
    private const int MaxFileBytes = 8 << 20,
        MaxJobs = 1_024;

    private readonly Argument<string[]> _targets = new("TARGET")
    {
        Description = "An output. Default: those of 'default', or all that no rule reads",
        Arity = ArgumentArity.ZeroOrMore,
    };
    private readonly Option<string> _file = new("--file", "-f")
    {
        Description = "The rules",
        HelpName = "FILE",
        DefaultValueFactory = _ => "Begatfile",
    };
    private readonly Option<string> _directory = new("--directory", "-C")
    {
        Description = "The project's folder, which all names are relative to",
        HelpName = "DIRECTORY",
        DefaultValueFactory = _ => ".",
    };
    private readonly Option<int?> _jobs = new("--jobs", "-j")
    {
        Description = "How many recipes run at once. Default: one for each core",
        HelpName = "N",
    };
    private readonly Option<string?> _why = new("--why")
    {
        Description = "Explain what this target needs, and build nothing",
        HelpName = "TARGET",
    };
    private readonly Option<bool> _dryRun = new("--dry-run", "-n")
    {
        Description = "Show what would be built or fetched",
    };
    private readonly Option<bool> _graph = new("--graph") { Description = "Print the dependencies for Graphviz" };
    private readonly Option<bool> _local = new("--local")
    {
        Description = "Use no flock, even if an operator key is set",
    };
    private readonly Option<bool> _remote = new("--remote")
    {
        Description = "Run recipes in jobs on the nodes of the flock or horde",
    };
    private readonly Option<string[]> _remoteSettings = new("--remote-setting")
    {
        Description = "A khan setting for each such job, such as 'memory 2GiB'; can be repeated",
        HelpName = "LINE",
    };
    private readonly Option<bool> _noSandbox = new("--no-sandbox") { Description = "Don't use bubblewrap" };
    private readonly Option<bool> _publishOlder = new("--publish-older")
    {
        Description = "Publish even if the newest version is from later sources",
    };

    public Command Create(Terminal terminal)
    {
        var command = new TaughtCommand(
            "begat",
            "Builds by content hash. With an operator key it shares results and publishes them.",
            Traits.InHorde
        )
        {
            Arguments = { _targets },
            Options =
            {
                _file,
                _directory,
                _jobs,
                _why,
                _dryRun,
                _graph,
                _local,
                _remote,
                _remoteSettings,
                _noSandbox,
                _publishOlder,
                options.Believe,
            },
            Examples =
            [
                ("crux begat -j 8", "the default targets of ./Begatfile"),
                ("crux begat --why app", "what has changed"),
                ("crux begat --graph | dot -Tsvg > build.svg", "a picture"),
            ],
        };
        command.SetAction(
            (parsed, token) =>
            {
                var run = new CommandRun(terminal, options, parsed);
                return
                    string.IsNullOrEmpty(parsed.GetValue(options.OperatorKey))
                    || parsed.GetValue(_local)
                    || parsed.GetValue(_graph)
                    ? run.GuardAsync(stop => RunAsync(run, session: null, stop), token)
                    : run.AskAsync((session, stop) => RunAsync(run, session, stop), token);
            }
        );
        return command;
    }

    private static string ReadText(string path)
    {
        if (!File.Exists(path))
            throw new Failure(
                ExitCode.No,
                $"There is no file {path}. Write one as docs/guides/begat.md shows, or name it with --file."
            );
        var text =
            new FileInfo(path).Length <= MaxFileBytes
                ? File.ReadAllText(path, Encoding.UTF8)
                : throw new Failure(
                    ExitCode.No,
                    $"{path} is larger than {MaxFileBytes >> 20} MiB. Use globs and pattern rules."
                );
        return text.AsSpan().IndexOfAny('\0', '\uFFFD') is >= 0 and var at
            ? throw new Failure(
                ExitCode.No,
                $"Line {text.AsSpan(0, at).Count('\n') + 1} of {path} is not UTF-8 text. Save the file as UTF-8."
            )
            : text;
    }

    private async Task<int> RunAsync(CommandRun run, Session? session, CancellationToken cancellationToken)
    {
        var (parsed, path, text) = (run.Parsed, run.Parsed.GetValue(_file)!, "");
        if (parsed.GetValue(_jobs) is < 1 or > MaxJobs)
            throw new Failure(ExitCode.Usage, $"--jobs is from 1 to {MaxJobs}.");
        if (parsed.GetValue(_remote) && (session is null || parsed.GetValue(_jobs) > RemoteWorkers.MaxWorkers))
            throw new Failure(
                ExitCode.Usage,
                $"--remote needs an operator key and at most {RemoteWorkers.MaxWorkers} jobs, and excludes --local and --graph."
            );
        if (!parsed.GetValue(_remote) && parsed.GetValue(_remoteSettings) is [_, ..])
            throw new Failure(ExitCode.Usage, "--remote-setting needs --remote.");
        try
        {
            text = ReadText(Path.Combine(parsed.GetValue(_directory)!, path));
            var targets = parsed.GetValue(_why) is { } asked ? [asked] : parsed.GetValue(_targets) ?? [];
            if (
                session is null
                && OnlySumsUp(run)
                && IdleRecord.CountCurrent(parsed.GetValue(_directory)!, text, targets) is { } current
            )
                return BuildReport.AnswerIdle(run, current);
            var quiet = session?.For(
                new CommandRun(run.Terminal with { Out = TextWriter.Null, Error = TextWriter.Null }, options, parsed)
            );
            using var shared = quiet is null ? null : await FlockCache.OpenAsync(session!, quiet, cancellationToken);
            using var files = new Workspace(parsed.GetValue(_directory)!);
            var graph = BuildGraph.Read(text, targets, files.Glob, files.Exists);
            await using var remote = !parsed.GetValue(_remote)
                ? null
                : new RemoteWorkers(
                    session!,
                    new PlacementClient(quiet!),
                    session!.KeyPath,
                    parsed.GetValue(_remoteSettings) ?? [],
                    files,
                    !parsed.GetValue(_noSandbox)
                );
            return parsed.GetValue(_graph)
                ? BuildReport.AnswerGraph(run, graph)
                : await BuildAsync(run, text, graph, files, shared, remote, cancellationToken);
        }
        catch (BuildException problem) when (problem.Errors.Count > 0)
        {
            run.Answer(
                () => new KhanCheckJson([.. problem.Errors.Select(error => KhanErrorJson.Of(path, error))]),
                screen =>
                    screen.Error.WriteLine(
                        string.Join("\n\n", problem.Errors.Select(error => error.Render(path, text)))
                    )
            );
            throw new Failure(ExitCode.No, problem.Message);
        }
        catch (Exception problem) when (problem is BuildException or UnauthorizedAccessException)
        {
            // The usual next step is about the flock, which a build need not have.
            throw new Failure(ExitCode.No, NextStep.Ensure(problem.Message, ExitCode.Usage, "begat"));
        }
    }

    // Whether a build with nothing to do prints only its last line.
    private bool OnlySumsUp(CommandRun run) =>
        !run.IsJson
        && !run.Parsed.GetValue(_graph)
        && !run.Parsed.GetValue(_dryRun)
        && run.Parsed.GetValue(_why) is null;

    private async Task<int> BuildAsync(
        CommandRun run,
        string text,
        BuildGraph graph,
        Workspace files,
        FlockCache? shared,
        RemoteWorkers? remote,
        CancellationToken cancellationToken
    )
    {
        var (explains, published) = (run.Parsed.GetValue(_why) is not null, new List<string>());
        var isDryRun = explains || run.Parsed.GetValue(_dryRun);
        var report = new BuildReport(run, graph.Steps.Count, isDryRun, explains);
        var sandbox = new Sandbox(files.Root, !run.Parsed.GetValue(_noSandbox));
        var settings = new BuildOptions(
            report.Announcing(
                (step, folder, token) =>
                    remote is null || step.IsLocal
                        ? sandbox.RunAsync(step, folder, token)
                        : remote.RunAsync(step, folder, token)
            )
        )
        {
            Jobs = run.Parsed.GetValue(_jobs)
                ?? Math.Min(Environment.ProcessorCount, remote is null ? MaxJobs : RemoteWorkers.MaxWorkers),
            IsDryRun = isDryRun,
            Shared = shared,
            Report = report.Show,
        };
        var results = await Builder.RunAsync(graph, files, settings, cancellationToken);
        if (shared is null && OnlySumsUp(run))
            files.NoteIdle(text, run.Parsed.GetValue(_targets) ?? [], results);
        var failed = results.Find(result => result.State == StepState.Failed);
        var publisher = shared?.CreatePublisher(files.Root, run.Parsed.GetValue(_publishOlder));
        foreach (var step in graph.Steps.Where(step => step.PublishAs is not null && failed is null && !isDryRun))
        {
            if (publisher is null)
                run.Warn($"{step.Name} was not published as {step.PublishAs}: that needs a flock and an operator key.");
            else if (
                await publisher.PublishAsync(files.PathOf(step.Name), step.PublishAs!, cancellationToken) is
                { } instance
            )
                published.Add(instance);
        }
        await (shared?.TrimAsync(cancellationToken) ?? Task.CompletedTask);
        if (shared?.Warning is { Length: > 0 } warning)
            run.Warn(warning);
        report.Answer(results, published);
        return failed is null
            ? ExitCode.Ok
            : run.Fail(ExitCode.No, $"{failed.Step.Name} was not built: {failed.Reason}.");
    }
}
