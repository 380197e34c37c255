using Crux.System.Tests.Datacenter;
using static System.FormattableString;

namespace Crux.Bench.Datacenter;

/// <summary>Compares the days of two sites with the aims.</summary>
internal static class DayRows
{
    private const double RateAim = 7_500,
        GrowthAim = 12,
        MemoryAimBytes = 0.8e9,
        OneLineAim = 1.5,
        RestAim = 0.25,
        QuestionAim = 5;

    /// <summary>A pause of 1.7 s can cost the leader its lease.</summary>
    private const double PauseAim = 1;

    private static readonly TimeSpan FailoverAim = TimeSpan.FromSeconds(10);

    public static IEnumerable<Row> OfGrowth(DayRun small, DayRun large)
    {
        var against = Invariant($"{large.Nodes:N0} nodes against {small.Nodes:N0}");
        yield return Ratio(
            $"the leader's CPU until it is killed, {against}",
            large.LeaderCpuSeconds,
            small.LeaderCpuSeconds,
            "s",
            GrowthAim
        );
        yield return Ratio(
            $"the leader's peak memory, {against}",
            large.LeaderPeakBytes / 1e6,
            small.LeaderPeakBytes / 1e6,
            "MB",
            GrowthAim
        );
        yield return Ratio(
            $"one changed line: the leader's CPU, {against}",
            large.OneLine.LeaderCpu * 1e3,
            small.OneLine.LeaderCpu * 1e3,
            "ms",
            OneLineAim
        );
        yield return Ratio(
            $"one changed line: bytes on the leader's link, {against}",
            large.OneLine.SentBytes / 1e3,
            small.OneLine.SentBytes / 1e3,
            "kB",
            OneLineAim
        );
        yield return Ratio(
            $"one changed line: bytes of the messages to nodes, {against}",
            large.OneLine.MessageBytes,
            small.OneLine.MessageBytes,
            "B",
            OneLineAim
        );
    }

    public static IEnumerable<Row> OfAims(DayRun large)
    {
        var size = Invariant($"{large.Nodes:N0} nodes");
        yield return Rate(large);
        yield return OfLimit(
            $"the leader's peak memory at {size}",
            large.LeaderPeakBytes / 1e9,
            MemoryAimBytes / 1e9,
            "GB"
        );
        yield return OfLimit($"its longest garbage collection, {size}", large.LongestPause.TotalSeconds, PauseAim, "s");
        yield return OfLimit(
            $"leader killed, until the next one plans, {size}",
            large.Failover.TotalSeconds,
            FailoverAim.TotalSeconds,
            "s"
        );
        yield return OfLimit(
            $"the leader's CPU at rest, {size}",
            large.Rest.LeaderCpu / large.Rest.Seconds,
            RestAim,
            "cores"
        );
        yield return Ratio(
            $"median time of 'crux ps NAME' during the apply against at rest, {size}",
            MedianMs(large, DayRun.Applying),
            MedianMs(large, DayRun.Resting),
            "ms",
            QuestionAim
        );
    }

    public static IEnumerable<Row> OfParts(DayRun run) =>
        Answers(run)
            .Concat(Parts(run))
            .Append(
                Row.OfCount(
                    Invariant($"{run.Nodes:N0} nodes: the store; the peak memory of the leader")
                        + (run.VoterPeakBytes > 0 ? ", and of another voter" : ""),
                    Invariant($"{run.StoreBytes / 1048576.0:0.0} MiB; {run.LeaderPeakBytes / 1e9:0.00} GB")
                        + (run.VoterPeakBytes > 0 ? Invariant($"; {run.VoterPeakBytes / 1e9:0.00} GB") : "")
                )
            );

    private static Row Rate(DayRun run)
    {
        var apply = run.Parts[DayRun.Applying];
        var rate = run.Instances / apply.LeaderCpu;
        return new Row(
            Invariant(
                $"apply until {run.Instances:N0} instances are reported serving, for each second of the leader's CPU"
            ),
            Invariant(
                $"{rate / RateAim:0.00} of the aim: {rate:N0} instances; {run.Instances / apply.Seconds:N0} for each second of wall time. "
            ) + "The aim is twice Nomad's published 3,750 a second, which started real containers",
            Invariant($">= {RateAim:N0}"),
            rate >= RateAim
        );
    }

    private static Row Ratio(string what, double measured, double baseline, string unit, double aim)
    {
        var amounts = Invariant($"{measured:N1} {unit} against {baseline:N1} {unit}");
        // Noise in the sample at rest can exceed a small cost, and a negative ratio would meet any aim.
        return measured <= 0 || baseline <= 0
            ? new Row(what, $"no ratio: {amounts}", Invariant($"<= {aim}x"), Held: false)
            : new Row(
                what,
                Invariant($"{measured / baseline:0.0}x: {amounts}"),
                Invariant($"<= {aim}x"),
                measured / baseline <= aim
            );
    }

    private static Row OfLimit(string what, double measured, double limit, string unit) =>
        new(
            what,
            Invariant($"{measured / limit:0.00} of the limit: {measured:0.00} {unit}"),
            Invariant($"<= {limit} {unit}"),
            measured <= limit
        );

    private static double MedianMs(DayRun run, string part)
    {
        var answers = run.Watch.Answers.Where(answer => answer.Part == part && answer.Command == OperatorWatch.PsOfOne);
        var times = answers.Select(answer => answer.Took.TotalMilliseconds).Order().ToList();
        return times[times.Count / 2];
    }

    private static IEnumerable<Row> Answers(DayRun run) =>
        run
            .Watch.Answers.GroupBy(answer => answer.Command)
            .Select(answers =>
            {
                var failed = answers.Where(answer => answer.Failure is not null).ToList();
                var lacking = answers
                    .Where(answer => answer.Lack is not null)
                    .CountBy(answer => answer.Part)
                    .Select(it => $"{it.Value} while {it.Key}");
                var longest = answers.Max(answer => answer.Took).TotalSeconds;
                failed.ForEach(answer => Console.WriteLine($"    No answer while {answer.Part}: {answer.Failure}"));
                return Row.OfFailures(
                    Invariant($"'crux {answers.Key}' through the day, {run.Nodes:N0} nodes"),
                    failed.Count,
                    answers.Count(),
                    Invariant(
                        $"longest {longest:0.0} s; said that a part was missing: {string.Join(", ", lacking.DefaultIfEmpty("never"))}"
                    )
                );
            });

    private static IEnumerable<Row> Parts(DayRun run) =>
        run.Parts.Select(part =>
            Row.OfCount(Invariant($"{run.Nodes:N0} nodes: {part.Key}"), DayRun.Describe(part.Value))
        );
}
