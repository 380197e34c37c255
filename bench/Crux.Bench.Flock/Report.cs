using System.Globalization;
using System.Text;
using System.Text.Json;
using Crux.Simulator.Scenarios.Running;
using static System.FormattableString;

namespace Crux.Bench.Flock;

/// <summary>Writes what was measured, as Markdown, JSON and SVG.</summary>
internal sealed class Report(string folder, string machine, int sweepNodes, IReadOnlyDictionary<string, Batch> batches, Ledger ledger)
{
    /// <summary>Of fewer seeds the 99th of a hundred is not known: then the worst counts.</summary>
    private const int LeastForP99 = 100;

    private static readonly JsonSerializerOptions Indented = new(JsonSerializerDefaults.Web) { WriteIndented = true };

    /// <summary>Writes all of it anew.</summary>
    /// <returns>Whether every promise held in all its seeds.</returns>
    public bool Write()
    {
        var text = new StringBuilder()
            .AppendLine("# flock").AppendLine()
            .AppendLine("The flock's figures in the simulator. Frames carry a hash in the place of AES-GCM, but in cold-1k-aes, and signatures one in the place of ECDSA; every")
            .AppendLine("seed is watched by all invariants for as long as it runs; those of rest (one view, the dead gone, parts merged) speak up after a minute of calm, which")
            .AppendLine("most cold starts, crashes and healings end before: those have to be at rest when they end. Times count from the last boot, or from what was done. p99 and worst are by nearest rank over the")
            .AppendLine("seeds that ran; of fewer than a hundred there is no p99. Crashes, partitions, sick nodes and long rests begin with a settled flock (docs/simulator.md), cold starts don't.")
            .AppendLine("Such a flock is seconds old when it is struck, and one of 10k may have no keys of its own yet. Machines and lines are of any speed where a row names none; *in service* has both keys and limits.")
            .AppendLine("A replay comes to the boot that accepted it, from where it came, within 90 s (5 minutes in keys-apart).")
            .AppendLine("What goes out *per node* is the mean over the nodes of a run; `crux sim run --json` has their median, p99 and greatest.")
            .AppendLine("Bytes are those of the UDP payload, unless a row says *with headers*. A frame's overhead and its single decryption hang on no seed: `FrameGateTests` holds them.").AppendLine()
            .AppendLine("*Adopted*: run by former code, and counted because those that ran again under this one had the same trace hash and figures (docs/adr/0030); `flock.json` names them.")
            .AppendLine("*Formerly*: measured before the code changed in what that scenario meets, and not yet again; real time, before it changed at all.").AppendLine()
            .AppendLine(Invariant($"Last ran on: {machine}; code {CodeIdentity.OfSources}. Virtual time hangs on no machine; a row of real time names its own.")).AppendLine()
            .AppendLine("| what | promised | measured | of seeds | runs that broke an invariant | held |").AppendLine("|---|---|---|---|---|---|");
        var rows = Targets.All.Select(target => RowOf(target, batches[Batch.KeyOf(target.Scenario)])).ToList();
        foreach (var row in rows)
            text.AppendLine(Invariant($"| {row.What} | {row.Promised} | {row.Measured} | {row.Ran} of {row.Wanted}{Adopted(row.Adopted, row.RanAgain)} | {row.Broken} | {row.Held} |"));
        WriteSweeps(text);
        var wrong = batches.Values.SelectMany(ledger.Of).Where(run => run.Broken.Count > 0 || run.Failed.Count > 0).ToList();
        WriteWrong(text, wrong);
        text.AppendLine().AppendLine("Again, from where this ended: `bench/flock --budget MINUTES [--only NAME] [--seeds A..B]`; every run is a line of `flock-runs.jsonl`.");
        File.WriteAllText(Path.Combine(folder, "flock.md"), text.ToString());
        File.WriteAllText(Path.Combine(folder, "flock.json"), JsonSerializer.Serialize(new { machine, code = CodeIdentity.OfSources, carried = ledger.Carried, rows, wrong }, Indented) + "\n");
        return rows.All(row => row.Held == "yes");
    }

    private void WriteSweeps(StringBuilder text)
    {
        foreach (var sweep in Sweep.All)
        {
            var runs = sweep.Values.Select(value => ledger.Of(sweep.BatchOf(value, sweepNodes))).ToList();
            var points = sweep.Values.Zip(runs, Sweep.PointOf).ToList();
            if (points.TrueForAll(point => point.Seeds == 0))
                continue;
            text.AppendLine().AppendLine(Invariant($"## By {sweep.Name}, {sweepNodes} nodes")).AppendLine()
                .AppendLine(Invariant($"![{sweep.Name}](flock-{sweep.Name}.svg)")).AppendLine()
                .AppendLine(Invariant($"| {sweep.Axis} | full view, median | worst | bytes of the busiest node's cold start, worst | seeds | broke an invariant |")).AppendLine("|---|---|---|---|---|---|");
            foreach (var (point, its) in points.Zip(runs))
                text.AppendLine(Invariant($"| {point.At} | {Seconds(point, point.FullView?.Median)} | {Seconds(point, point.FullView?.Max)}{Never(point.FullView is null ? 0 : point.Never)} | {point.ColdBytes?.Max:N0} | {point.Seeds}{Adopted(its.Count(IsAdopted), ledger.RanAgain(its))} | {point.Broken} |"));
            File.WriteAllText(Path.Combine(folder, $"flock-{sweep.Name}.svg"), SweepSvg.Draw(sweep, sweepNodes, points));
        }
    }

    private static void WriteWrong(StringBuilder text, List<SavedRun> wrong)
    {
        const int most = 40;
        if (wrong.Count == 0)
            return;
        text.AppendLine().AppendLine("## Runs in which something did not hold").AppendLine().AppendLine("| scenario, nodes, loss | seed | what |").AppendLine("|---|---|---|");
        foreach (var run in wrong.Take(most))
            text.AppendLine(Invariant($"| {run.Batch} | {run.Seed} | {string.Join("; ", run.Broken.Concat(run.Failed).Take(2)).Replace('|', '/')} |"));
        if (wrong.Count > most)
            text.AppendLine(Invariant($"| and {wrong.Count - most} more | | |"));
    }

    private ReportRow RowOf(Target target, Batch batch)
    {
        var (runs, isFormer) = RunsFor(target, batch);
        var measured = runs.Select(run => run.Figures.GetValueOrDefault(target.What)).OfType<double>().ToList();
        // A run that was given up left no line, and another seed in its place would hide it.
        var ran = runs.Select(run => run.Seed).ToHashSet();
        var isAll = Enumerable.Range(1, target.Seeds).All(seed => ran.Contains((ulong)seed))
            && runs.Sum(run => run.NodeSeconds) >= target.NodeSeconds;
        var isHeld = measured.Count == runs.Count && runs.Count > 0 && runs.All(run => run.Broken.Count == 0 && !run.Failed.Any(FellApart)) && target.Counts switch
        {
            Counts.Sum => measured.Sum() <= target.Limit,
            Counts.Least => measured.Min() >= target.Limit,
            Counts.Worst => Spread.Of(measured).Max <= target.Limit,
            _ => (measured.Count >= LeastForP99 ? Spread.Of(measured).P99 : Spread.Of(measured).Max) <= target.Limit,
        };
        return new ReportRow(
            target.What,
            Promise(target),
            measured.Count > 0 ? target.Counts == Counts.Least ? Number(measured.Min()) : target.Counts == Counts.Sum ? Sum(target, measured, runs)
                : Spreads(target, measured, runs.Count - measured.Count) + (target.IsRealTime ? Where(runs) + Stolen(runs) : "")
                : batch.IsGivenUp ? Invariant($"no run ended within {batch.Slowest.TotalSeconds:0} s of real time") : runs.Count == 0 ? "not run" : "never",
            runs.Count,
            target.Seeds,
            isFormer ? 0 : runs.Count(IsAdopted),
            isFormer ? 0 : ledger.RanAgain(runs),
            BrokenAmong(runs),
            runs.Count == 0 ? "not known" : (!isHeld ? "**no**" : isAll ? "yes" : "so far") + (isFormer ? ", formerly" : ""));
    }

    // Being late has rows of its own, which a percentile may forgive. These have none, and a time is worth nothing where what it led to did not last,
    // or where a step of the timeline was not done.
    private static bool FellApart(string failure) => failure.Split(':', ' ')[0] is "rest" or "viewChanges" or "leaderChanges" or "line";

    // Real time is the time of the code that truly ran, whoever adopted the history.
    private (IReadOnlyList<SavedRun> Runs, bool AreFormer) RunsFor(Target target, Batch batch)
    {
        var here = ledger.Of(batch);
        IReadOnlyList<SavedRun> own = target.IsRealTime ? [.. here.Where(run => !IsAdopted(run))] : here;
        return own.Count > 0 ? (own, false) : (here.Count > 0 ? here : ledger.LastOf(batch), true);
    }

    // A ledger is filled over days, and not always by one machine.
    private static string Where(IReadOnlyList<SavedRun> runs) =>
        ", on " + string.Join(" and ", runs.Select(run => run.RanOn ?? "a machine that was not noted").Distinct(StringComparer.Ordinal));

    // On a shared machine it says more about a run's real time than its seed does.
    private static string Stolen(IReadOnlyList<SavedRun> runs) => runs.All(run => run.StolenPercent is not null) && runs.Any(run => run.StolenPercent > 0)
        ? Invariant($"; steal time {runs.Min(run => run.StolenPercent)} to {runs.Max(run => run.StolenPercent)} %, {runs.MaxBy(run => run.WallSeconds)!.StolenPercent} % in the slowest") : "";

    private static bool IsAdopted(SavedRun run) => run.RanUnder is not null;

    // A sample is no proof, so each line says how large its own was.
    private static string Adopted(int runs, int again) => runs == 0 ? "" : Invariant($" ({runs} adopted, {again} ran again)");

    // A history is the same under other checkers, and what they find in it need not be.
    private static string BrokenAmong(IReadOnlyList<SavedRun> runs)
    {
        var former = runs.Count(run => run.Checkers != CodeIdentity.OfCheckers);
        return runs.Count(run => run.Broken.Count > 0) + (former == 0 ? "" : former == runs.Count ? " (former checkers)" : Invariant($" ({former} by former checkers)"));
    }

    private static string Promise(Target target) => target.Counts switch
    {
        Counts.Sum when target.NodeSeconds > 0 => Invariant($"{Number(target.Limit)} in {target.NodeSeconds:0.#e+0} node-seconds"),
        Counts.Sum => Invariant($"{Number(target.Limit)} in {target.Seeds} seeds"),
        Counts.Least => Invariant($">= {Number(target.Limit)}"),
        Counts.Worst => Invariant($"<= {Number(target.Limit)} {target.Unit} (worst of {target.Seeds})"),
        _ => Invariant($"<= {Number(target.Limit)} {target.Unit} (p99 of {target.Seeds})"),
    };

    private static string Spreads(Target target, List<double> measured, int missing)
    {
        var spread = Spread.Of(measured);
        return Invariant($"p50 {Number(spread.Median)}, {(measured.Count >= LeastForP99 ? Invariant($"p99 {Number(spread.P99)}, ") : "")}worst {Number(spread.Max)} {target.Unit}{Never(missing)}");
    }

    private static string Never(int runs) => runs > 0 ? Invariant($"; never in {runs}") : "";

    // None in n tries: with 95 % certainty less than one in n/3.
    private static string Sum(Target target, List<double> measured, IReadOnlyList<SavedRun> runs)
    {
        var all = runs.Sum(run => run.NodeSeconds);
        return Invariant($"{measured.Sum():0} in {all:0.0e+0} node-seconds")
            + (measured.Sum() == 0 ? Invariant($" (95 %: under {3 / all:0.0e+0} each)") : "")
            + (target.Calculated is { } bound ? Invariant($"; calculated (FalseEvictionBound): at most {bound:0e+0} each") : "");
    }

    private static string Seconds(SweepPoint point, double? value) => value is { } it ? Invariant($"{it:0.00} s") : point.Seeds == 0 ? "not run" : "never";

    private static string Number(double value) => value.ToString(value >= 100 ? "N0" : "0.##", CultureInfo.InvariantCulture);
}
