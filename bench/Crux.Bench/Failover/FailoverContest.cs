using System.Globalization;
using Crux.System.Tests.Guests;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Failover;

/// <summary>A volume with two copies, beside Patroni and beside DRBD that is set up by hand.</summary>
internal static class FailoverContest
{
    private static readonly bool IsTrial = Environment.GetEnvironmentVariable("CRUX_FAILOVER_TRIAL") == "1";
    private static readonly int Runs = IsTrial ? 1 : 3;

    public static Bench Bench { get; } =
        new(
            "failover",
            "Every server runs in three guests of user-mode Linux, whose system calls are slow. The clients run outside. "
                + "PostgreSQL has its default settings: on a Crux volume with two copies, on DRBD that is set up by hand over WireGuard, "
                + "and under Patroni with etcd, its defaults and synchronous mode. A client commits 20 times a second, "
                + $"and a time is the longest pause between two commits. The rates are those of pgbench with one client, in turns. Medians of {Runs} runs.",
            RunAsync
        )
        {
            NotKept = IsTrial ? "A trial is not kept." : null,
        };

    public static string PathOf(string script) => Path.Combine(Programs.Root, "bench/Crux.Bench/Failover", script);

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        List<Row> rows = [];
        List<TimeSpan> failovers = [];
        await GuestSite.UseAsync(
            async site =>
            {
                var lab = await FaultLab.StartAsync(site, hasOthers: false, cancellationToken);
                var crux = new CruxSide(site, lab);
                rows.Add(RateRow(await crux.MeasureRatesAsync(Runs)));
                var restarts = await RepeatAsync(() => crux.MeasureAsync("restart", "db1"));
                var switchovers = await RepeatAsync(() => crux.MeasureAsync("volume", "move", FaultLab.Volume));
                rows.Add(RatioRow("a planned switchover", switchovers, "a restart", restarts, limit: 2));
                var pauses = await RepeatAsync(() => crux.CutPowerAsync(Role.Secondary));
                rows.Add(
                    Row.OfTimes(
                        "the secondary loses power: the longest pause of commits",
                        pauses,
                        TimeSpan.FromSeconds(5)
                    )
                );
                failovers = await RepeatAsync(() => crux.CutPowerAsync(Role.Primary));
                var findings = await lab.CheckAsync();
                rows.Add(
                    new(
                        "what the checker finds in Crux's history",
                        string.Join(' ', [$"{findings.Count}", .. findings.Take(3)]),
                        "0",
                        findings.Count == 0
                    )
                );
            },
            cancellationToken
        );
        List<TimeSpan> patroni = [];
        await GuestSite.UseAsync(
            async site => patroni = await new PatroniSide(site, cancellationToken).MeasureAsync(Runs),
            cancellationToken
        );
        const string What = "the primary loses power, until PostgreSQL commits again";
        return
        [
            RatioRow(What, failovers, "Patroni", patroni, limit: 0.4),
            Row.OfTimes("the same in seconds", failovers, TimeSpan.FromSeconds(12)),
            .. rows,
        ];
    }

    private static async Task<List<TimeSpan>> RepeatAsync(Func<Task<TimeSpan>> measure)
    {
        List<TimeSpan> times = [];
        while (times.Count < Runs)
            times.Add(await measure());
        return times;
    }

    private static double MedianOf(List<double> values) => values.Order().ElementAt(values.Count / 2);

    private static string Describe(List<double> values, string format, string unit)
    {
        string Format(double value) => value.ToString(format, CultureInfo.InvariantCulture);
        return $"{Format(MedianOf(values))}{unit} ({Format(values.Min())} to {Format(values.Max())})";
    }

    private static Row RatioRow(string what, List<TimeSpan> own, string peer, List<TimeSpan> others, double limit)
    {
        var ownSeconds = own.ConvertAll(time => time.TotalSeconds);
        var otherSeconds = others.ConvertAll(time => time.TotalSeconds);
        var ratio = MedianOf(ownSeconds) / MedianOf(otherSeconds);
        var result = Invariant(
            $"{ratio:0.00}x {peer}: {Describe(ownSeconds, "0.0", " s")} against {Describe(otherSeconds, "0.0", " s")}"
        );
        return new(what, result, Invariant($"<= {limit}x"), ratio <= limit);
    }

    private static Row RateRow((List<double> Crux, List<double> Hand) rates)
    {
        var ratio = MedianOf(rates.Crux) / MedianOf(rates.Hand);
        var result = Invariant(
            $"{ratio:0.00}x DRBD by hand: {Describe(rates.Crux, "0", "")} against {Describe(rates.Hand, "0", "")}"
        );
        return new("commits a second", result, ">= 0.9x", ratio >= 0.9);
    }
}
