using Crux.Machines;
using Crux.Simulator.Scenarios;
using Crux.Simulator.Scenarios.Running;

namespace Crux.Simulator.Tests.Flock;

/// <summary>Nodes that get too little of a processor: each is late, none is dead.</summary>
[Trait("Length", "Long")]
public sealed class StarvationTests
{
    private const int Nodes = 50;

    private static readonly TimeSpan Glance = TimeSpan.FromMilliseconds(100);

    /// <summary>Checks of signatures that a starving node may make, over all 30 s.</summary>
    private const long MaxVerifications = 200;

    [Theory]
    [InlineData(1, 1, 4, 0.05)]
    [InlineData(2, 1, 4, 0.05)]
    [InlineData(3, 0.3, 2.5, 0.3)]
    [InlineData(4, 0.3, 2.5, 0.3)]
    [InlineData(5, 0.1, 1.2, 0.9)]
    public void A_flock_that_stutters_for_half_a_minute_is_whole_soon_after(ulong seed, double shortest, double longest, double chance)
    {
        using var story = Scenario.Of(seed, Nodes, new() { Loss = 0.002 });
        story.PowerOn(over: TimeSpan.FromSeconds(1)).UntilRest("one view", TimeSpan.FromSeconds(20)).Run(TimeSpan.FromSeconds(5));
        var before = Enumerable.Range(0, Nodes).Select(node => story.World.CountersOf(node)!.Verifications).ToList();
        var sent = story.World.Report.Sent;

        var random = new SeededRandom(seed);
        for (var end = story.World.Now + TimeSpan.FromSeconds(30); story.World.Now < end; story.Run(Glance))
        {
            for (var node = 0; node < Nodes; node++)
            {
                if (story.World.IsRunning(node) && random.NextDouble() < chance)
                    story.Pause(node, TimeSpan.FromSeconds(shortest + (random.NextDouble() * (longest - shortest))));
            }
        }
        var most = Enumerable.Range(0, Nodes).Max(node => story.World.CountersOf(node)!.Verifications - before[node]);
        sent = story.World.Report.Sent - sent;
        story.Run(TimeSpan.FromSeconds(longest)).UntilRest("whole again", TimeSpan.FromSeconds(10)).StaysAtRest(TimeSpan.FromSeconds(20));

        TestContext.Current.TestOutputHelper?.WriteLine($"{story}; verifications of one node {most}; datagrams {sent}");
        Assert.InRange(most, 0, MaxVerifications);
    }

    /// <summary>Nobody came to a verdict between two stalls.</summary>
    [Theory]
    [InlineData("stutter-together", 1)]
    [InlineData("stutter-apart", 1)]
    public void A_flock_that_goes_on_stuttering_loses_the_dead_one_and_no_other(string name, ulong seed) => AssertHolds(name, seed);

    /// <summary>Whoever fell behind missed beats, asked for those too, and fell further behind, until none reached more than a few.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void A_flock_of_slow_nodes_loses_the_dead_one_and_no_other(ulong seed) => AssertHolds("starved-all", seed);

    /// <summary>Its observers filled its socket with probes, found it deaf, and did so again each time that it came back.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(7)]
    public void A_slow_node_is_not_tried_to_death_by_quick_ones(ulong seed) => AssertHolds("starved-few", seed);

    /// <summary>It spoke up only for a probe, and its socket held seconds of answers to its own, or datagrams whose keys had aged there.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(7)]
    [InlineData(10)]
    [InlineData(11)]
    public void A_node_that_is_seconds_behind_speaks_up_whatever_it_reads(ulong seed) => AssertHolds("starved-bursts", seed);

    [Fact]
    public void A_node_whose_socket_is_full_of_garbage_stays_a_member() => AssertHolds("flood-overrun", 1);

    /// <summary>Every beat was answered with a claim, and a leader asked for support faster than it read it: nobody led for long, ever.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Slow_nodes_that_start_together_come_to_a_leader_that_keeps_its_lease(ulong seed) =>
        Assert.InRange(AssertHolds("starved-start", seed).Awaited[0].Seconds!.Value, 1, 45);

    /// <summary>Who had neither key nor leader took the notices of two lineages by turns, and pushed each at once: a thousand datagrams a second, for ever.</summary>
    [Theory]
    [InlineData(39)]
    [InlineData(50)]
    public void Slow_nodes_of_two_lineages_do_not_drown_in_notices_of_keys(ulong seed) => AssertHolds("starved-start", seed);

    /// <summary>The founder outbid a rival while it waited for votes, and was then fenced in its own eyes only.</summary>
    [Theory]
    [InlineData(27)]
    [InlineData(97)]
    public void Whoever_is_elected_on_slow_disks_is_followed(ulong seed) => AssertHolds("slow-disks", seed);

    /// <summary>Each asked again before it had read the answer, and told again what the others had not come to yet.</summary>
    [Fact]
    public void Slow_nodes_that_start_together_do_not_drown_each_other_in_repeats()
    {
        using var story = Scenario.Of(1, Nodes, new() { Processing = TimeSpan.FromMilliseconds(20) });

        story.PowerOn(over: TimeSpan.FromSeconds(1)).Run(TimeSpan.FromSeconds(60));
        // Some 200; with any one of rumours, comparisons and blobs at full pace 300 and more.
        Assert.InRange(Enumerable.Range(0, Nodes).Average(node => story.World.CountersOf(node)!.Syncs), 1, 270);

        // Candidates gave up before they had read their votes, and stood again, for ever.
        var sent = story.Run(TimeSpan.FromMinutes(3)).World.Report.Sent;
        story.StaysAtRest(TimeSpan.FromSeconds(30));
        Assert.InRange((story.World.Report.Sent - sent) / 30.0 / Nodes, 3, 5);
    }

    private static RunResult AssertHolds(string name, ulong seed)
    {
        var result = new ScenarioRun(ScenarioLibrary.Read(name), seed).Run(TestContext.Current.CancellationToken);
        Assert.Empty(result.Violations);
        Assert.Empty(result.Failures);
        return result;
    }
}
