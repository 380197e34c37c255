using Crux.Begat;
using Crux.Begat.Rules;
using Crux.Cli.Json;
using Crux.Cli.Running;
using Crux.Operations;

namespace Crux.Cli.Begat;

/// <summary>Shows a build's progress and its result.</summary>
/// <remarks>Thread-safe.</remarks>
/// <param name="showsAll">Whether steps with nothing to do are shown too.</param>
internal sealed class BuildReport(CommandRun run, int steps, bool isDryRun, bool showsAll)
{
    /// <summary>A recipe that takes longer is named while it runs.</summary>
    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(2);

    private readonly HashSet<BuildStep> _ended = [];

    public static int AnswerGraph(CommandRun run, BuildGraph graph)
    {
        var lines = graph.Steps.SelectMany(step =>
            step.Outputs.SelectMany(output =>
                step.Inputs.Select(input => $"  {Quote(input)} -> {Quote(output)}\n")
                    .Prepend($"  {Quote(output)} [shape=box]\n")
            )
        );
        run.Answer(
            () =>
                new BuildJson(
                    0,
                    0,
                    0,
                    0,
                    [],
                    [.. graph.Steps.Select(step => new StepJson(step.Outputs, step.Inputs, "", "", ""))]
                ),
            screen => screen.Out.WriteLine($"digraph begat {{\n  rankdir=LR\n{string.Concat(lines)}}}")
        );
        return ExitCode.Ok;

        static string Quote(string name) =>
            $"\"{Words.Printable(name).Replace("\\", "\\\\", StringComparison.Ordinal).Replace("\"", "\\\"", StringComparison.Ordinal)}\"";
    }

    /// <summary>Not for JSON, which names each step.</summary>
    public static int AnswerIdle(CommandRun run, int steps)
    {
        run.Terminal.Out.WriteLine(SumUp(built: 0, fetched: 0, steps));
        return ExitCode.Ok;
    }

    public Func<BuildStep, string, CancellationToken, Task<T>> Announcing<T>(
        Func<BuildStep, string, CancellationToken, Task<T>> runRecipe
    ) =>
        async (step, folder, cancellationToken) =>
        {
            await using var timer = new Timer(
                _ => Write(run.Terminal.Error, $"building {step.Name}"),
                null,
                Slow,
                Timeout.InfiniteTimeSpan
            );
            return await runRecipe(step, folder, cancellationToken);
        };

    public void Show(StepResult result)
    {
        var verb = (result.State, isDryRun) switch
        {
            (StepState.Current, _) => showsAll ? "current" : null,
            (StepState.Skipped, _) => isDryRun ? "may build" : null,
            (StepState.Built, true) => "would build",
            (StepState.Fetched, true) => "would fetch",
            _ => NameOf(result.State),
        };
        lock (_ended)
        {
            _ended.Add(result.Step);
            if (verb is null || run.IsJson)
                return;
            Write(run.Terminal.Out, $"[{_ended.Count}/{steps}] {verb} {result.Step.Name}: {result.Reason}");
            foreach (var line in result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
                Write(run.Terminal.Out, line);
        }
    }

    public void Answer(List<StepResult> results, List<string> published)
    {
        var (built, fetched, current) = (Count(StepState.Built), Count(StepState.Fetched), Count(StepState.Current));
        run.Answer(
            () =>
                new BuildJson(
                    built,
                    fetched,
                    current,
                    Count(StepState.Failed),
                    published,
                    results.ConvertAll(it => new StepJson(
                        it.Step.Outputs,
                        it.Step.Inputs,
                        NameOf(it.State),
                        it.Reason,
                        it.Output
                    ))
                ),
            screen =>
                screen.Out.WriteLine(
                    isDryRun
                        ? $"{built} to build, {fetched} to fetch, {current} current."
                        : SumUp(built, fetched, current)
                            + string.Concat(published.Select(instance => $" Published {instance}."))
                )
        );

        int Count(StepState state) => results.Count(result => result.State == state);
    }

    private static string SumUp(int built, int fetched, int current) =>
        $"{built} built, {fetched} fetched, {current} current.";

    private static string NameOf(StepState state) => state.ToString().ToLowerInvariant();

    private void Write(TextWriter to, string line)
    {
        lock (_ended)
            to.WriteLine(Words.Printable(line));
    }
}
