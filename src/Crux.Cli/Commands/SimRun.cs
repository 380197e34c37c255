using System.Diagnostics;
using System.Globalization;
using Crux.Cli.Running;
using Crux.Operations;
using Crux.Simulator.Scenarios;
using Crux.Simulator.Scenarios.Reports;
using Crux.Simulator.Scenarios.Running;

namespace Crux.Cli.Commands;

/// <summary>One run of <c>crux sim run</c>: one seed with its story, or many with their figures.</summary>
internal sealed class SimRun(CommandRun run, ulong seed, int seeds, int parallel, string? svg)
{
    private static readonly TimeSpan ProgressPeriod = TimeSpan.FromSeconds(1);

    private string Source => run.Parsed.GetValue<string>("FILE")!;

    public int Run(ScenarioFile scenario, int? nodes, double? loss, CancellationToken stop)
    {
        if (svg is "")
            throw new Failure(ExitCode.Usage, "--svg names no file.");
        if (svg is not null && seeds > 1)
            throw new Failure(ExitCode.Usage, "--svg draws one seed; leave out --seeds.");
        if (File.Exists(svg) && Path.GetFullPath(svg) == Path.GetFullPath(Source))
            throw new Failure(ExitCode.Usage, "--svg names the scenario itself, which is not overwritten: name another file.");
        scenario = scenario with { Nodes = nodes ?? scenario.Nodes, Network = loss is { } lost ? scenario.Network with { Loss = lost } : scenario.Network };
        var replay = Replay(nodes, loss);
        try
        {
            // A long run should not end with a picture that has no place.
            if (svg is not null)
                TryPlace(svg);
            return seeds == 1 ? RunOne(scenario, replay, stop) : RunMany(scenario, replay, stop);
        }
        catch (ScenarioException problem)
        {
            throw new Failure(ExitCode.Usage, problem.Message);
        }
        catch (AggregateException several) when (several.InnerException is ScenarioException problem)
        {
            throw new Failure(ExitCode.Usage, problem.Message);
        }
        catch (Exception problem) when (svg is not null && problem is (IOException or UnauthorizedAccessException))
        {
            throw new Failure(ExitCode.Refused, $"'{svg}' can't be written: {problem.Message.TrimEnd('.')}. Name another file with --svg.");
        }
    }

    // Nothing is left of it where the run is given up.
    private static void TryPlace(string file)
    {
        var isNew = !File.Exists(file);
        File.OpenWrite(file).Dispose();
        if (isNew)
            File.Delete(file);
    }

    private int RunOne(ScenarioFile scenario, Func<ulong, string> replay, CancellationToken stop)
    {
        var shown = Stopwatch.StartNew();
        var simulation = new ScenarioRun(scenario, seed, Math.Min(Math.Min(parallel, Environment.ProcessorCount), ScenarioRun.MaxWorkers));
        if (run.Terminal.IsWatched)
        {
            simulation.Progress = point =>
            {
                if (shown.Elapsed < ProgressPeriod)
                    return;
                shown.Restart();
                run.Terminal.Error.WriteLine(string.Create(CultureInfo.InvariantCulture, $"{point.Seconds,8:0.0} s: {point.Full:N0} of {point.Running:N0} running nodes have the full view"));
            };
        }
        var result = simulation.Run(stop);
        if (svg is not null)
            File.WriteAllText(svg, ConvergenceSvg.Draw(result));
        run.Answer(() => SimWords.Json(result, replay), terminal => SimWords.Write(terminal, result, replay));
        return result.Ok ? ExitCode.Ok : ExitCode.No;
    }

    private int RunMany(ScenarioFile scenario, Func<ulong, string> replay, CancellationToken stop)
    {
        var wall = Stopwatch.StartNew();
        var (shown, done, failed) = (Stopwatch.StartNew(), 0, 0);
        var results = SeedSweep.Run(
            scenario, seed, seeds, parallel,
            result =>
            {
                if (!run.Terminal.IsWatched)
                    return;
                done++;
                // The answer may be hours away, and after Ctrl-C there is none.
                if (!result.Ok && ++failed <= SimWords.MostShown)
                    run.Terminal.Error.WriteLine($"Failed: {replay(result.Seed)}");
                if (shown.Elapsed < ProgressPeriod)
                    return;
                shown.Restart();
                run.Terminal.Error.WriteLine($"{done} of {seeds} seeds, {failed} failed");
            },
            stop);
        run.Answer(() => SimWords.Json(scenario, seed, results, wall.Elapsed, replay), terminal => SimWords.Write(terminal, results, wall.Elapsed, replay));
        return results.All(result => result.Ok) ? ExitCode.Ok : ExitCode.No;
    }

    private Func<ulong, string> Replay(int? nodes, double? loss)
    {
        var more = (nodes is { } count ? string.Create(CultureInfo.InvariantCulture, $" --nodes {count}") : "")
            + (loss is { } lost ? string.Create(CultureInfo.InvariantCulture, $" --loss {lost}") : "");
        var file = Source.All(it => char.IsLetterOrDigit(it) || it is '/' or '.' or '-' or '_') ? Source : $"'{Source.Replace("'", @"'\''", StringComparison.Ordinal)}'";
        return it => string.Create(CultureInfo.InvariantCulture, $"crux sim run {file} --seed {it}{more}");
    }
}
