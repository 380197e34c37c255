namespace Crux.Placement.Tests.Load;

/// <summary>The decision on seeded traces.</summary>
public sealed class TraceTests
{
    private const int Minute = 60,
        Hour = 3_600;

    public static MatrixTheoryData<string, int> Runs => new([Trace.ByCpu, Trace.ByRequests], [1, 2, 3]);

    [Theory, MemberData(nameof(Runs))]
    public void A_spike_raises_the_count_at_once_and_its_end_lowers_it_slowly(string lines, int seed)
    {
        var trace = new Trace(lines, seed) { Noise = 0.1 };

        trace.Run(2 * Minute, _ => 20);
        Assert.True(trace.Counts[0] >= 4);
        // Saturated instances hide the size of the load, so CPU needs several steps.
        Assert.InRange(trace.Counts[lines == Trace.ByCpu ? 15 : 0], 18, 24);
        var peak = trace.Count;
        Assert.InRange(peak, 18, 24);

        trace.Run((5 * Minute) - 1, _ => 1);
        Assert.Equal(peak, trace.Count);
        trace.Run(Minute, _ => 1);
        Assert.Equal((peak + 1) / 2, trace.Count);
        trace.Run(20 * Minute, _ => 1);
        Assert.Equal(2, trace.Count);
        Assert.InRange(trace.Turns, 0, 1);
    }

    [Theory, MemberData(nameof(Runs))]
    public void A_daily_curve_is_followed_up_and_down_once(string lines, int seed)
    {
        const int Day = 6 * Hour;
        var trace = new Trace(lines, seed) { Noise = 0.15 };

        trace.Run(Day, NeedAt);

        Assert.Equal(1, trace.Turns);
        Assert.All(Enumerable.Range(0, Day), at =>
            Assert.InRange(trace.Counts[at], NeedAt(at) / 1.25, (1.4 * NeedAt(at)) + 2)
        );
        static double NeedAt(int second) => 8 - (7 * Math.Cos(2 * Math.PI * second / Day));
    }

    [Theory, MemberData(nameof(Runs))]
    public void Noise_does_not_make_the_count_flap(string lines, int seed)
    {
        foreach (var need in (double[])[2.2, 4, 6.5])
        {
            var trace = new Trace(lines, seed) { Noise = 0.25 };

            trace.Run(Hour, _ => need);

            Assert.InRange(trace.Changes.Count, 0, 4);
            Assert.InRange(trace.Turns, 0, 1);
            Assert.InRange(trace.Count, need / 1.1, (1.5 * need) + 1);
        }
    }

    [Theory, MemberData(nameof(Runs))]
    public void Instances_that_start_slowly_and_warm_up_with_all_their_cpu_cause_no_further_ones(string lines, int seed)
    {
        var trace = new Trace(lines, seed)
        {
            Noise = 0.1,
            StartSeconds = 45,
            WarmUpSeconds = 15,
        };

        trace.Run(10 * Minute, _ => 5);

        Assert.InRange(trace.Counts.Max(), 5, 6);
    }

    [Theory, MemberData(nameof(Runs))]
    public void New_instances_that_never_serve_end_the_growth(string lines, int seed)
    {
        var trace = new Trace(lines, seed) { StartSeconds = 24 * Hour };

        trace.Run(Hour, second => 4 + second);

        Assert.All(trace.Counts, count => Assert.Equal(4, count));
    }

    [Fact]
    public void A_spike_that_begins_within_a_sample_gets_its_whole_count_as_soon_as_the_first_new_instances_serve()
    {
        var trace = new Trace(Trace.ByRequests, seed: 1);

        trace.Run(3, second => second == 0 ? 15 : 20);

        Assert.Equal([15, 15, 20], trace.Counts);
    }

    [Fact]
    public void Requests_that_pile_up_without_answers_neither_raise_nor_lower_the_count()
    {
        var trace = new Trace(Trace.ByRequests, seed: 1);
        trace.Run(Minute, _ => 4);

        trace.Answers = false;
        trace.Run(Hour, second => 4 + second);

        Assert.All(trace.Counts, count => Assert.Equal(4, count));
    }

    [Fact]
    public void A_steady_load_is_not_reported_again()
    {
        var trace = new Trace(Trace.ByCpu, seed: 1) { Noise = 0.05 };

        trace.Run(Hour, _ => 1);

        Assert.Equal(0, trace.Reports);
    }

    [Fact]
    public void In_a_large_flock_a_noisy_node_reports_once_in_fifteen_seconds_and_still_tells_of_a_spike_at_once()
    {
        var trace = new Trace(Trace.ByCpu, seed: 1) { Noise = 0.8, Nodes = 5_000 };

        trace.Run(Hour, _ => 1);
        Assert.InRange(trace.Reports / 2, 200, (Hour / 15) + 10);
        Assert.Equal(2, trace.Count);

        trace.Run(1, _ => 50);
        Assert.Equal(4, trace.Count);
    }
}
