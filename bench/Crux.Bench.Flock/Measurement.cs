using Crux.Simulator.Scenarios.Running;

namespace Crux.Bench.Flock;

/// <summary>Runs the seeds of a request and prints the table.</summary>
/// <param name="request">The seeds to run and the cores to use.</param>
/// <param name="output">Receives the table.</param>
/// <param name="log">Receives progress and failed runs, from any thread.</param>
/// <param name="clock">Paces the progress lines.</param>
internal sealed class Measurement(Request request, TextWriter output, TextWriter log, TimeProvider clock)
{
    /// <summary>From this size on, seeds run one after another, because each takes gigabytes of memory.</summary>
    private const int LargeNodes = 4_096;

    private readonly Ticker _ticker = new(clock, log.WriteLine);

    /// <summary>Returns whether all targets held.</summary>
    public bool Run(IEnumerable<Target> targets, CancellationToken stop)
    {
        var held = true;
        output.WriteLine(Report.Heading);
        foreach (var variant in targets.GroupBy(target => target.Variant))
        {
            var runs = RunSeeds(variant.First(), stop);
            foreach (var target in variant)
            {
                output.WriteLine(Report.Row(target, runs));
                held &= Report.Holds(target, runs);
            }
        }
        return held;
    }

    private RunResult[] RunSeeds(Target target, CancellationToken stop)
    {
        var (atOnce, workers) =
            target.Scenario.Nodes >= LargeNodes
                ? (1, Math.Min(request.Parallel, ScenarioRun.MaxWorkers))
                : (request.Parallel, 1);
        var runs = new RunResult[request.Seeds.Count];
        Parallel.For(
            0,
            runs.Length,
            new ParallelOptions { MaxDegreeOfParallelism = atOnce, CancellationToken = stop },
            index =>
            {
                var seed = request.Seeds.First + (ulong)index;
                var run = new ScenarioRun(target.Scenario, seed, workers)
                {
                    Progress = point => _ticker.Reached(target.Variant, seed, point.Seconds),
                }.Run(stop);
                // The table needs neither, and thousands of runs are kept.
                runs[index] = run with { Timeline = [], Convergence = [] };
                foreach (var problem in run.Violations.Select(breach => breach.ToString()).Concat(run.Failures).Take(3))
                    log.WriteLine(FormattableString.Invariant($"  {target.Variant}, seed {seed}: {problem}"));
            }
        );
        return runs;
    }
}
