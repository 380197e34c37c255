using System.Text;
using Crux.Simulator.Scenarios;
using Crux.Simulator.Scenarios.Running;

namespace Crux.Simulator.Tests.Scenarios;

/// <summary>Each of these files once held without having shown anything, or ran another story than it tells.</summary>
public sealed class EmptyPassTests
{
    [Theory]
    [InlineData("for none runs yet", """{ "do": "crash", "nodes": [3] }""")]
    [InlineData("for none runs yet", """{ "do": "pause", "nodes": "all" }""")]
    [InlineData("node3 does not run", """{ "do": "await" }, { "do": "crash", "nodes": [3] }, { "do": "leave", "nodes": [2, 3] }""")]
    [InlineData("there was no node", """{ "do": "await" }, { "do": "powerOn", "nodes": "all" }""")]
    [InlineData("nobody to cut them off from", """{ "do": "await" }, { "do": "partition", "nodes": "first:6" }""")]
    [InlineData("'from' comes to 0", """{ "do": "await" }, { "do": "partition", "nodes": "first:3", "from": [1] }""")]
    [InlineData("'from' comes to 2", """{ "do": "await" }, { "do": "oneWay", "nodes": 3, "from": 3 }""")]
    [InlineData("this is for 7 nodes, and there were 6", """{ "do": "await" }, { "do": "starve", "nodes": "first:7" }""")]
    [InlineData("not rest within 1 s: no node runs but outcasts", """{ "do": "await" }, { "do": "loss", "nodes": "all", "inbound": 0.6 }, { "do": "await", "within": "1s" }""")]
    [InlineData("at the end no node runs", """{ "do": "await" }, { "do": "crash", "nodes": "all" }""")]
    [InlineData("node3 was off from then", """{ "do": "await" }, { "do": "crash", "nodes": [3] }, { "do": "loss", "nodes": [2, 3], "inbound": 0.1 }""")]
    [InlineData("its nodes were off from then", """{ "do": "await" }, { "do": "crash", "nodes": 2 }, { "do": "partition", "nodes": "same" }""")]
    [InlineData("have yet to start", """{ "do": "crash", "at": "2.5s", "nodes": "first:6" }""")]
    [InlineData("nothing is cut", """{ "do": "await" }, { "do": "heal" }""")]
    [InlineData("on one wire already", """{ "do": "await" }, { "do": "crossWire" }""")]
    public void A_step_that_does_nothing_or_a_goal_that_is_about_nobody_fails_the_run(string lesson, string timeline) =>
        Assert.Contains(Run($$"""{ "nodes": 6, "runOn": "1s", "timeline": [{{timeline}}] }""").Failures, failure => failure.Contains(lesson, StringComparison.Ordinal));

    [Theory]
    [InlineData(1, """{ "nodes": 8, "start": "settled", "timeline": [{ "do": "crash" }, { "do": "await" }] }""")]
    [InlineData(0, """{ "nodes": 8, "start": "settled", "timeline": [{ "do": "clockRate" }, { "do": "await" }] }""")]
    [InlineData(1, """{ "nodes": 8, "timeline": [{ "do": "clockRate" }, { "do": "await" }, { "do": "crash" }, { "do": "await" }] }""")]
    [InlineData(null, """{ "nodes": 8, "runOn": "0s", "network": { "loss": 1 } }""")]
    public void Views_are_counted_from_the_first_fault_among_running_nodes_or_not_at_all(int? changes, string text) => Assert.Equal(changes, Run(text).ViewChanges);

    [Theory]
    [InlineData(false, """{ "do": "loss", "nodes": [3], "inbound": 0.1, "for": "1s" }""")]
    [InlineData(true, """{ "do": "loss", "nodes": [3], "inbound": 0.1, "for": "4s" }""")]
    [InlineData(false, """{ "do": "partition", "nodes": [3] }, { "do": "heal", "after": "1s" }""")]
    [InlineData(true, """{ "do": "partition", "nodes": [3] }""")]
    public void A_fault_for_a_node_that_is_off_has_to_last_until_it_starts(bool isFelt, string fault)
    {
        var result = Run($$"""{ "nodes": 6, "runOn": "1s", "timeline": [{ "do": "await" }, { "do": "crash", "nodes": [3] }, {{fault}}, { "do": "powerOn", "nodes": [3], "after": "2s" }] }""");
        Assert.Equal(!isFelt, result.Failures.Any(failure => failure.Contains("node3 was off from then", StringComparison.Ordinal)));
    }

    [Fact]
    public void A_start_that_is_disturbed_before_its_last_boot_has_no_figures()
    {
        var result = Run("""{ "nodes": 8, "racks": [{ "name": "a" }, { "name": "b", "at": "30s" }], "timeline": [{ "do": "crash", "at": "20s" }], "expect": { "fullView": "1h" } }""");
        Assert.Equal((null, null, null), (result.FullViewSeconds, result.ProvisionalLeaderSeconds, result.FencedLeaderSeconds));
        Assert.False(result.Ok);
    }

    [Fact]
    public void A_run_goes_on_until_who_was_halted_is_back()
    {
        var result = Run("""{ "nodes": 6, "start": "settled", "timeline": [{ "do": "await" }, { "do": "pause", "nodes": "leader", "at": "5s" }] }""");
        Assert.Equal((35, 6, true), (result.VirtualSeconds, result.Convergence[^1].Full, result.Ok));
    }

    [Theory]
    [InlineData(0.2, """{ "do": "loss", "nodes": [3], "inbound": 0.1, "for": "2s" }, { "do": "loss", "nodes": [3], "inbound": 0.2, "after": "1s" }""")]
    [InlineData(0.2, """{ "do": "flipFlop", "nodes": [3], "period": "2s" }, { "do": "loss", "nodes": [3], "inbound": 0.2, "after": "1s" }""")]
    [InlineData(0.0, """{ "do": "flipFlop", "nodes": [3], "for": "1s" }""")]
    public void A_fault_lasts_as_long_as_its_own_step_says(double loss, string timeline)
    {
        var run = new ScenarioRun(Read($$"""{ "nodes": 6, "start": "settled", "runOn": "3s", "timeline": [{{timeline}}] }"""), 1);
        run.Run(TestContext.Current.CancellationToken);
        Assert.Equal((loss, false), (run.World.Nodes[3].LossIn, run.World.Nodes[3].IsOutcast));
    }

    [Theory, InlineData("stutter", """, "stall": "10s", "period": "11s", "together": true, "for": "10s" """, false), InlineData("pause", """, "for": "10s" """, true)]
    public void A_pause_excuses_an_eviction_and_a_stall_does_not(string step, string more, bool isExcused)
    {
        var result = Run($$"""{ "nodes": 4, "start": "settled", "timeline": [{ "do": "await" }, { "do": "{{step}}", "at": "40s"{{more}} }] }""");
        Assert.Equal(isExcused, result.EvictionsFalse == 0);
    }

    /// <summary>The end of the stall is neither that of the pause, nor does it make the leader one that holds its lease awake.</summary>
    [Theory, InlineData("pause"), InlineData("leave")]
    public void A_leader_can_be_lost_in_the_middle_of_a_stall(string step)
    {
        var result = Run($$"""
            { "nodes": 4, "timeline": [{ "do": "await", "what": "fencedLeader" }, { "do": "stutter", "nodes": "leader", "together": true, "for": "1s", "after": "20s" },
              { "do": "{{step}}", "nodes": "same" }] }
            """);
        Assert.Empty(result.Violations);
        Assert.Equal((true, 1), (result.Ok, result.LeaderChanges));
    }

    [Theory, InlineData(0.3, "\"latency\": \"5ms\""), InlineData(0.1, "\"loss\": 0.1")]
    public void The_loss_of_a_flag_outlasts_a_step_that_says_nothing_of_loss(double loss, string change)
    {
        var file = Read($$"""{ "nodes": 3, "runOn": "0s", "timeline": [{ "do": "network", "network": { {{change}} } }] }""");
        var run = new ScenarioRun(file with { Network = file.Network with { Loss = 0.3 } }, 1);
        run.Run(TestContext.Current.CancellationToken);
        Assert.Equal(loss, run.World.Network.Loss);
    }

    /// <summary>Nothing counted them.</summary>
    [Fact]
    public void Comebacks_of_a_node_that_is_still_sick_are_counted()
    {
        var result = Run("""
            { "nodes": 6, "start": "settled", "runOn": "0s", "expect": { "comebacks": 0, "rest": false },
              "timeline": [{ "do": "await" }, { "do": "flipFlop", "after": "5s" }, { "do": "wait", "after": "100s" }] }
            """);
        Assert.Equal(["comebacks: 1, expected at most 0"], result.Failures);
    }

    [Fact]
    public void Each_of_two_waits_of_one_name_is_a_figure()
    {
        var result = Run("""{ "nodes": 6, "timeline": [{ "do": "await" }, { "do": "crash" }, { "do": "await" }] }""");
        Assert.Equal(
            [("awaited.rest", result.Awaited[0].Seconds!.Value), ("awaited.rest#2", result.Awaited[1].Seconds!.Value)],
            SeedSweep.FiguresOf([result]).TakeLast(2).Select(figure => (figure.Name, figure.Worst)));
    }

    [Fact]
    public void Forged_datagrams_that_are_shorter_than_a_header_are_no_fault_of_the_flock() =>
        Assert.Empty(Run("""{ "nodes": 3, "timeline": [{ "do": "await" }, { "do": "flood", "forged": true, "bytes": 4, "perSecond": 10, "for": "1s" }] }""").Violations);

    [Theory]
    [InlineData("at that very moment", """{ "nodes": 3, "runOn": "0s", "timeline": [{ "do": "await" }, { "do": "network", "network": { "loss": 1 } }] }""")]
    [InlineData("leaderChanges: not counted", """
        { "nodes": 6, "timeline": [{ "do": "await" }, { "do": "partition" }, { "do": "await" }, { "do": "crash", "nodes": "leader" }], "expect": { "leaderChanges": 0, "rest": false } }
        """)]
    public void What_was_not_looked_at_does_not_hold(string lesson, string text) => Assert.Contains(lesson, Assert.Single(Run(text).Failures), StringComparison.Ordinal);

    [Theory]
    [InlineData("""{ "nodes": 6, "timeline": [{ "do": "clockRate" }], "expect": { "fullView": "10s" } }""")]
    [InlineData("""{ "nodes": 6, "timeline": [{ "do": "await" }, { "do": "crash" }, { "do": "starve", "nodes": "same" }, { "do": "powerOn", "after": "5s" }, { "do": "await" }] }""")]
    [InlineData("""{ "nodes": 6, "flocks": [{ "wire": "a" }, { "wire": "b" }], "timeline": [{ "do": "await" }, { "do": "crossWire" }, { "do": "await" }], "expect": { "leaderChanges": 1 } }""")]
    [InlineData("""
        { "nodes": 4, "timeline": [{ "do": "stutter", "at": "45s", "stall": "10s", "period": "11s", "together": true, "for": "10s" }], "expect": { "falseEvictions": 9, "rest": false } }
        """)]
    public void What_is_as_its_file_expects_holds(string text)
    {
        var result = Run(text);
        Assert.Empty(result.Failures);
        Assert.Empty(result.Violations);
    }

    [Theory, InlineData("reuseAddress"), InlineData("clone"), InlineData("duplicateAddress")]
    public void A_machine_that_comes_during_a_partition_is_no_bridge(string step)
    {
        var run = new ScenarioRun(Read($$"""{ "nodes": 6, "runOn": "1s", "timeline": [{ "do": "await" }, { "do": "partition", "nodes": "first:3" }, { "do": "{{step}}", "nodes": [1] }] }"""), 1);
        run.Run(TestContext.Current.CancellationToken);
        Assert.Equal((true, false, false), (run.World.Links.Connects(6, 0), run.World.Links.Carries(6, 5), run.World.Links.Carries(5, 6)));
    }

    [Theory]
    [InlineData("flock 'beta' gets none", """{ "nodes": 20, "flocks": [{ "share": 99 }, { "name": "beta" }] }""")]
    [InlineData("rack 'r2' gets none", """{ "nodes": 20, "racks": [{ "share": 99 }, { "at": "1m" }] }""")]
    [InlineData("mine:2: There are nodes 0 to 2", "{ \"nodes\": 3, \"timeline\": [\n{ \"do\": \"crash\", \"nodes\": [7] }] }")]
    public void A_world_that_lacks_what_its_file_names_is_not_run(string lesson, string text) =>
        Assert.Contains(lesson, Assert.Throws<ScenarioException>(() => Run(text)).Message, StringComparison.Ordinal);

    private static ScenarioFile Read(string text) => ScenarioReader.Read("mine.json", Encoding.UTF8.GetBytes(text));

    private static RunResult Run(string text) => new ScenarioRun(Read(text), 5).Run(TestContext.Current.CancellationToken);
}
