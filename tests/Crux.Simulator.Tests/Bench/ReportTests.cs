using Crux.Bench.Flock;
using Crux.Simulator.Scenarios;
using Crux.Simulator.Scenarios.Running;

namespace Crux.Simulator.Tests.Bench;

/// <summary>The table that bench/flock prints.</summary>
public sealed class ReportTests
{
    private static readonly Target FullView = new("full view", ScenarioLibrary.Read("cold-1k") with { Nodes = 8 }, Counts.P99, 1.5, "s", run => run.FullViewSeconds);

    [Fact]
    public void A_row_gives_the_limit_the_spread_and_the_number_of_seeds() =>
        Assert.Equal("| full view | <= 1.5 s | p50 0.5, worst 1.25 s | 3 | yes |", Report.Row(FullView, [Run(0.25), Run(1.25), Run(0.5)]));

    [Theory]
    [InlineData(99, false)]
    [InlineData(100, true)]
    public void One_late_seed_is_excused_only_among_a_hundred(int seeds, bool holds) =>
        Assert.Equal(holds, Report.Holds(FullView, [Run(2), .. Enumerable.Repeat(Run(1), seeds - 1)]));

    [Fact]
    public void A_sum_and_a_minimum_are_compared_with_their_limit()
    {
        RunResult[] runs = [Run(1), Run(1.25)];
        Assert.True(Report.Holds(FullView with { Counts = Counts.Worst }, runs));
        Assert.False(Report.Holds(FullView with { Counts = Counts.Sum }, runs));
        Assert.False(Report.Holds(FullView with { Counts = Counts.Least }, runs));
        Assert.True(Report.Holds(FullView with { Counts = Counts.Least, Limit = 1 }, runs));
    }

    [Fact]
    public void A_run_that_never_reached_the_figure_fails_the_row() =>
        Assert.EndsWith("; never reached in 1 | 2 | **no** |", Report.Row(FullView, [Run(1), Run(null)]), StringComparison.Ordinal);

    [Theory]
    [InlineData("rest: never", false)]
    [InlineData("viewChanges: 2, expected 1", false)]
    [InlineData("provisionalLeader: 2 s, expected within 1.5 s", true)]
    public void A_result_that_did_not_last_fails_the_row(string failure, bool holds) =>
        Assert.Equal(holds, Report.Holds(FullView, [Run(1) with { Failures = [failure] }]));

    [Fact]
    public void A_measurement_runs_every_seed_and_fails_if_one_row_does()
    {
        using var output = new StringWriter();
        Target[] targets = [FullView with { Limit = 0, What = "seed", Unit = "", Figure = run => run.Seed }, FullView with { Limit = 60 }];
        Assert.False(new Measurement(new Request("cold-1k", new(4, 6), 2), output, TextWriter.Null, TimeProvider.System).Run(targets, TestContext.Current.CancellationToken));
        var rows = output.ToString().Split('\n');
        Assert.Equal("| seed | <= 0 | p50 5, worst 6 | 3 | **no** |", rows[2]);
        Assert.EndsWith("| 3 | yes |", rows[3], StringComparison.Ordinal);
    }

    private static RunResult Run(double? seconds) => new() { Scenario = "cold-1k", Seed = 1, Nodes = 8, TraceHash = 0, FullViewSeconds = seconds };
}
