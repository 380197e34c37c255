using System.Globalization;

namespace Crux.Placement.Tests.Chaos;

/// <summary>CRUX_CHAOS_SEEDS=FIRST,COUNT runs other seeds. A failure shows its seed's trace.</summary>
public sealed class ChaosTests
{
    private const int MaxFailures = 10;

    [Fact]
    public void Under_random_faults_and_commands_nothing_is_harmed_and_in_the_end_what_was_asked_runs()
    {
        var usual = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? "0,1500" : "0,100";
        var range = (Environment.GetEnvironmentVariable("CRUX_CHAOS_SEEDS") ?? usual).Split(',');
        var seeds = Enumerable.Range(
            int.Parse(range[0], CultureInfo.InvariantCulture),
            int.Parse(range[1], CultureInfo.InvariantCulture)
        );
        var failures = new List<string>();
        var stops = 0;
        foreach (var seed in seeds.TakeWhile(_ => failures.Count < MaxFailures))
        {
            var run = new ChaosRun(seed);
            if (Record.Exception(run.Play) is { } failure)
                failures.Add(
                    $"Seed {seed}: {(failure is Xunit.Sdk.XunitException ? failure.Message : failure)}\n{run.Trace}"
                );
            stops += run.Stops;
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
        Assert.NotEqual(0, stops);
    }

    [Theory]
    [InlineData(832)]
    [InlineData(879)]
    public void An_instance_whose_node_is_briefly_away_serves_until_its_replacement_does(int seed)
    {
        var run = new ChaosRun(seed);
        run.Play();

        Assert.NotEqual(0, run.Stops);
    }

    [Fact]
    public void Of_two_starting_instances_that_both_lose_their_place_neither_stops_before_one_serves()
    {
        var run = new ChaosRun(20);

        run.Play();

        Assert.NotEqual(0, run.Stops);
    }

    [Fact]
    public void A_seed_repeats_exactly()
    {
        ChaosRun[] runs = [new(1), new(1)];
        Array.ForEach(runs, run => run.Play());

        Assert.Equal(runs[0].Trace, runs[1].Trace);
    }
}
