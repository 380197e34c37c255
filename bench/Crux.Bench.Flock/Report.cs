using System.Globalization;
using Crux.Simulator.Scenarios.Running;
using static System.FormattableString;

namespace Crux.Bench.Flock;

/// <summary>Turns runs into the rows of a Markdown table.</summary>
internal static class Report
{
    public const string Heading = "| Figure | Limit | Measured | Seeds | Held |\n|---|---|---|---|---|";

    /// <summary>With fewer seeds there is no 99th percentile, and the worst value counts.</summary>
    private const int LeastForP99 = 100;

    public static string Row(Target target, IReadOnlyList<RunResult> runs) => Invariant(
        $"| {target.What} | {(target.Counts == Counts.Least ? ">=" : "<=")} {Number(target.Limit)}{UnitOf(target)} | {Measured(target, runs)} | {runs.Count} | {(Holds(target, runs) ? "yes" : "**no**")} |");

    /// <summary>Whether every run was sound and reached the figure, and the figure kept its limit.</summary>
    public static bool Holds(Target target, IReadOnlyList<RunResult> runs)
    {
        var values = ValuesOf(target, runs);
        return values.Count > 0 && values.Count == runs.Count && runs.All(IsSound) && target.Counts switch
        {
            Counts.Sum => values.Sum() <= target.Limit,
            Counts.Least => values.Min() >= target.Limit,
            Counts.P99 when values.Count >= LeastForP99 => Spread.Of(values).P99 <= target.Limit,
            _ => values.Max() <= target.Limit,
        };
    }

    // A percentile may excuse a late run. It can't excuse a run whose result didn't last, or that skipped a step of its timeline.
    private static bool IsSound(RunResult run) =>
        run.Violations.Count == 0 && !run.Failures.Any(failure => failure.Split(':', ' ')[0] is "rest" or "viewChanges" or "leaderChanges" or "line");

    private static string Measured(Target target, IReadOnlyList<RunResult> runs)
    {
        var values = ValuesOf(target, runs);
        if (values.Count == 0)
            return "never reached";
        var spread = Spread.Of(values);
        var text = target.Counts switch
        {
            Counts.Sum => Invariant($"{values.Sum():0} in {runs.Sum(run => run.Nodes * run.VirtualSeconds):0.0e+0} node-seconds"),
            Counts.Least => Number(values.Min()),
            _ => $"p50 {Number(spread.Median)}, {(values.Count >= LeastForP99 ? $"p99 {Number(spread.P99)}, " : "")}worst {Number(spread.Max)}{UnitOf(target)}",
        };
        return values.Count == runs.Count ? text : Invariant($"{text}; never reached in {runs.Count - values.Count}");
    }

    private static List<double> ValuesOf(Target target, IReadOnlyList<RunResult> runs) => [.. runs.Select(target.Figure).OfType<double>().Select(value => Math.Round(value, 3))];

    private static string UnitOf(Target target) => target.Unit.Length == 0 ? "" : " " + target.Unit;

    private static string Number(double value) => value.ToString(value >= 100 ? "N0" : "0.##", CultureInfo.InvariantCulture);
}
