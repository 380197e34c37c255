using System.Diagnostics;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>Whether proctor's work follows the size of a change, and not that of the list. bench/README.md describes the method.</summary>
internal static class ChangeCost
{
    private const double OneLineAim = 3;
    private const double AllLinesAim = 15;
    private const double LeaseGapAim = 2;

    private static readonly TimeSpan RenewalPeriod = TimeSpan.FromSeconds(2);

    /// <summary>For the three flocks together. It keeps <c>bench/run placement</c> under ten minutes.</summary>
    private static readonly TimeSpan TotalLimit = TimeSpan.FromSeconds(390);

    /// <summary>For each of the two smaller flocks. The large one gets what they leave.</summary>
    private static readonly TimeSpan BaselineLimit = TimeSpan.FromSeconds(120);

    public static Bench Bench { get; } =
        new(
            "changes",
            "Six nodes of Crux run one list with one sleeping process for each service: a leader, a store node that takes the CLI's calls, "
                + "and four workers. Single lines change, and then all lines. Each size of list gets a new flock.",
            RunAsync
        )
        {
            NotKept = ChangeSizes.NotKept,
        };

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        if (ChangeSizes.Chosen is not { } sizes)
            return
            [
                new Row(ChangeSizes.Variable, "not valid", "three numbers of services, such as 2,4,20", Held: false),
            ];
        var small = new ChangeRun(sizes.Small) { ChangesOneLine = true };
        var medium = new ChangeRun(sizes.Medium) { ChangesAllLines = true };
        var large = new ChangeRun(sizes.Large) { ChangesOneLine = true, ChangesAllLines = true };
        var watch = Stopwatch.StartNew();
        await small.MeasureAsync(BaselineLimit, cancellationToken);
        await medium.MeasureAsync(BaselineLimit, cancellationToken);
        await large.MeasureAsync(TotalLimit - watch.Elapsed, cancellationToken);

        var oneLine = Invariant($"one changed line among {large.Services:N0} services, against {small.Services:N0}");
        var allLines = Invariant($"all of {large.Services:N0} services change, against all of {medium.Services:N0}");
        return
        [
            Compare($"{oneLine}: bytes on the workers' links", large, small, OneLineAim, LinkBytes),
            Compare($"{oneLine}: growth of the store", large, small, OneLineAim, StoreGrowth),
            Compare($"{oneLine}: the leader's CPU", large, small, OneLineAim, LeaderCpu),
            Compare($"{allLines}: time", large, medium, AllLinesAim, AllLinesTime),
            LeaseRow(large),
        ];
    }

    private static Amount? LinkBytes(ChangeRun run) =>
        run.OneLine is { } cost
            ? new(
                cost.LinkBytes,
                Invariant($"{cost.LinkBytes / 1e3:0.0} kB (above {cost.IdleLinkBytes / 1e3:0.0} kB idle)")
            )
            : null;

    private static Amount? StoreGrowth(ChangeRun run) =>
        run.OneLine is { } cost ? new(cost.StoreBytes, Invariant($"{cost.StoreBytes:N0} bytes")) : null;

    private static Amount? LeaderCpu(ChangeRun run) =>
        run.OneLine is { LeaderCpu: var cpu, IdleLeaderCpu: var idle }
            ? new(
                cpu.TotalMilliseconds,
                Invariant($"{cpu.TotalMilliseconds:0} ms (above {idle.TotalMilliseconds:0} ms idle)")
            )
            : null;

    private static Amount? AllLinesTime(ChangeRun run) =>
        run.AllLines is { } time ? new(time.TotalSeconds, Invariant($"{time.TotalSeconds:0.0} s")) : null;

    private static Row Compare(
        string what,
        ChangeRun large,
        ChangeRun baseline,
        double aim,
        Func<ChangeRun, Amount?> read
    )
    {
        var goal = Invariant($"<= {aim}x");
        if (read(baseline) is not { } usual)
            return new Row(what, NotMeasured(baseline), goal, Held: false);
        if (read(large) is not { } measured)
            return new Row(what, $"{NotMeasured(large)}; the baseline is {usual.Text}", goal, Held: false);

        // Noise in the idle sample can exceed a small cost, and a negative ratio would meet any aim.
        if (usual.Value <= 0 || measured.Value < 0)
            return new Row(what, $"no ratio: {measured.Text} against {usual.Text}", goal, Held: false);
        var ratio = measured.Value / usual.Value;
        return new Row(what, Invariant($"{ratio:0.0}x: {measured.Text} against {usual.Text}"), goal, ratio <= aim);
    }

    private static Row LeaseRow(ChangeRun run)
    {
        var what = Invariant($"the longest gap between lease renewals while all of {run.Services:N0} services change");
        var goal = Invariant($"<= {LeaseGapAim}x");
        if (run.LeaseGap is not { } gap)
            return new Row(what, NotMeasured(run), goal, Held: false);
        var ratio = gap / RenewalPeriod;
        var result = Invariant(
            $"{ratio:0.0}x the period of {RenewalPeriod.TotalSeconds:0} s: {gap.TotalSeconds:0.00} s"
        );

        // A longer gap could have come in the part of the change that was not seen.
        return run.AllLines is null
            ? new Row(what, $"{result}, in a change that did not end", goal, Held: false)
            : new Row(what, result, goal, ratio <= LeaseGapAim);
    }

    private static string NotMeasured(ChangeRun run) =>
        Invariant($"not measured with {run.Services:N0} services: {run.Problem}");

    private sealed record Amount(double Value, string Text);
}
