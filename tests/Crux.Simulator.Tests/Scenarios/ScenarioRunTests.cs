using System.Text;
using Crux.Simulator.Scenarios;
using Crux.Simulator.Scenarios.Reports;
using Crux.Simulator.Scenarios.Running;

namespace Crux.Simulator.Tests.Scenarios;

[Trait("Length", "Long")]
public sealed class ScenarioRunTests
{
    /// <summary>What ships, on flocks small enough for every build.</summary>
    [Theory]
    [InlineData("mishaps", 30)]
    [InlineData("steady", 20)]
    [InlineData("partition-heal", 40)]
    [InlineData("staged-racks", 80)]
    [InlineData("late-switch", 60)]
    [InlineData("dead-link", 30)]
    [InlineData("latecomer", 60)]
    [InlineData("clone", 50)]
    [InlineData("leader-crash", 20)]
    [InlineData("leader-cut-off", 20)]
    [InlineData("long-rest", 12)]
    [InlineData("crash-one", 60)]
    [InlineData("crash-links", 12)]
    [InlineData("address-reuse", 30)]
    [InlineData("cross-wired", 40)]
    [InlineData("cross-wired-sealed", 100)]
    [InlineData("keys-apart", 30)]
    [InlineData("long-cut", 5)]
    [InlineData("long-sleep", 40)]
    [InlineData("garbage-flood", 10)]
    [InlineData("cold-1k-aes", 40)]
    public void What_ships_holds_on_a_small_flock(string name, int nodes)
    {
        var scenario = ScenarioLibrary.Read(name);
        // Sizes of islands while racks start one by one are a figure of large flocks. Ten of sixty would be near a partition, and waited for longer.
        var result = new ScenarioRun(scenario with { Nodes = nodes, Expect = scenario.Expect with { SettledSizes = null } }, 1).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
    }

    [Theory]
    [InlineData("power-cut", 100)]
    [InlineData("in-service-10k", 60)]
    [InlineData("sick-flip-flop-long", 24)]
    [InlineData("flapping-rack", 60)]
    [InlineData("cold-1k-scattered", 120)]
    [InlineData("crash-ten", 200)]
    [InlineData("cold-1k-ipv6", 60)]
    [InlineData("sick-deaf-long", 24)]
    [InlineData("leader-pause", 60)]
    [InlineData("half-crash", 40)]
    public void The_longer_scenarios_hold_on_a_small_flock(string name, int nodes) => What_ships_holds_on_a_small_flock(name, nodes);

    [Theory]
    [InlineData("leader-steps-down", 3)]
    [InlineData("voters-leave", 1)]
    public void The_lead_goes_on_to_another_each_time_that_it_is_given_up(string name, int times)
    {
        var result = new ScenarioRun(ScenarioLibrary.Read(name) with { Nodes = 40 }, 1).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
        Assert.Equal(times, result.LeaderChanges);
        // Not at once: who steps down has ended its lease by then. Nor does anybody wait for one to run out.
        Assert.All(result.Awaited.Where(awaited => awaited.Name is "second" or "third"), awaited => Assert.InRange(awaited.Seconds!.Value, 0.01, 1));
    }

    /// <summary>Found by these seeds: it came from the new address, and a hello from elsewhere than its boot is answered again.</summary>
    [Theory, InlineData(3), InlineData(15)]
    public void A_replay_comes_from_where_it_was_sent_though_its_sender_has_moved(ulong seed) =>
        AssertHeld(new ScenarioRun(ScenarioLibrary.Read("mishaps"), seed).Run(TestContext.Current.CancellationToken));

    /// <summary>One answered its eviction by a new life: its beats had ceased before they were few (579), some more had just come (33), or it asked those who were still to evict it (38).</summary>
    [Theory, InlineData(33), InlineData(38)]
    public void Ten_of_a_thousand_whose_trial_shows_them_deaf_stay_out(ulong seed) => A_node_whose_trial_shows_it_deaf_stays_out(1_000, 10, seed);

    [Theory, InlineData(30, 1, 579)]
    public void A_node_whose_trial_shows_it_deaf_stays_out(int nodes, int deaf, ulong seed)
    {
        var text = $$"""
            { "nodes": {{nodes}}, "start": "settled", "network": { "loss": 0.01 }, "runOn": "5s", "expect": { "comebacks": 0 },
              "timeline": [{ "do": "await", "what": "rest" }, { "do": "loss", "nodes": {{deaf}}, "inbound": 0.8, "after": "5s" }, { "do": "await", "what": "fullView", "within": "15s" }] }
            """;
        AssertHeld(new ScenarioRun(ScenarioReader.Read("deaf.json", Encoding.UTF8.GetBytes(text)), seed).Run(TestContext.Current.CancellationToken));
    }

    /// <summary>As after a wrong flock file. Two evicted each other, twice; one that came to nine had no keys in use until it compared notices, half a minute later.</summary>
    [Theory, InlineData(2, 20), InlineData(10, 25)]
    public void One_that_had_keys_alone_and_is_started_anew_joins_without_a_stir(int nodes, ulong seed)
    {
        var text = $$"""
            { "nodes": {{nodes}}, "runOn": "40s", "expect": { "viewChanges": 2 }, "timeline": [{ "do": "partition", "nodes": [0] }, { "do": "crash", "nodes": [0], "at": "20s" }, { "do": "heal" },
              { "do": "powerOn", "nodes": [0], "after": "2s" }, { "do": "await", "what": "keys", "within": "12s" }] }
            """;
        AssertHeld(new ScenarioRun(ScenarioReader.Read("cured.json", Encoding.UTF8.GetBytes(text)), seed).Run(TestContext.Current.CancellationToken));
    }

    [Fact]
    public void The_leader_is_whom_most_follow_though_the_first_node_is_cut_off()
    {
        var text = """
            { "nodes": 8, "timeline": [{ "do": "await", "what": "keys" }, { "do": "partition", "nodes": [0] }, { "do": "rotateKeys", "nodes": "leader", "after": "20s" }] }
            """;
        AssertHeld(new ScenarioRun(ScenarioReader.Read("island.json", Encoding.UTF8.GetBytes(text)), 1).Run(TestContext.Current.CancellationToken));
    }

    /// <summary>Found by these seeds: a survey never ended, and one of the two showed all three hundred as alive.</summary>
    [Theory, InlineData(2), InlineData(3)]
    public void Two_that_are_cut_off_together_find_that_out(ulong seed) =>
        AssertHeld(new ScenarioRun(ScenarioLibrary.Read("small-island"), seed).Run(TestContext.Current.CancellationToken));

    [Theory, InlineData("[1]", 0), InlineData("\"all\"", 1)]
    public void A_cut_parts_nodes_only_from_those_that_it_names(string from, int leastChanges)
    {
        var text = $$"""{ "nodes": 8, "timeline": [{ "do": "await" }, { "do": "partition", "nodes": [0], "from": {{from}} }], "expect": { "rest": false } }""";
        var result = new ScenarioRun(ScenarioReader.Read("cut.json", Encoding.UTF8.GetBytes(text)), 1).Run(TestContext.Current.CancellationToken);
        Assert.Equal(leastChanges, Math.Min(result.ViewChanges!.Value, 1));
    }

    /// <summary>In so many blocks of one member each views are compared at once and more often; otherwise this takes over two seconds.</summary>
    [Fact]
    public void Hundreds_of_scattered_members_see_each_other_soon()
    {
        var result = new ScenarioRun(ScenarioLibrary.Read("cold-1k-scattered") with { Nodes = 600 }, 1).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
        Assert.InRange(result.FullViewSeconds!.Value, 0, 1.6);
    }

    /// <summary>
    /// Who lacked a key of the first verdict that came asked whoever brought another, which had the keys of other observers' alarms; and its
    /// comparisons told others of the dead, and nobody told it. So the last of these knew of the crash after 6 to 9.5 s.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void A_crash_is_soon_known_to_those_who_lack_the_keys_that_prove_it(ulong seed)
    {
        var scenario = ScenarioLibrary.Read("crash-10k-loss30") with { Nodes = 1_200 };
        var result = new ScenarioRun(scenario, seed).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
        Assert.InRange(result.Awaited.Single(awaited => awaited.Name == "crashKnown").Seconds!.Value, 0, 5.5);
    }

    /// <summary>The first that came back made a majority of a half, and it evicted all others, which had been unreachable for more than a minute.</summary>
    [Fact]
    public void Nobody_is_evicted_when_two_halves_become_one_again()
    {
        var result = new ScenarioRun(ScenarioLibrary.Read("partition-heal-10k") with { Nodes = 100 }, 1).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
        Assert.Equal((0, 0), (result.EvictionsTrue, result.EvictionsFalse));
    }

    /// <summary>
    /// The larger part of a split evicts the other after a minute. When they hear each other again, those of the smaller part are told that
    /// their own neighbours were evicted, and asked them; but nobody answered whose news it was no more, so they believed it, and for two
    /// seconds nothing else. It took 6.5 s.
    /// </summary>
    [Fact]
    public void Those_who_were_evicted_beyond_a_split_come_back_at_once()
    {
        var scenario = ScenarioReader.Read("split", """
            {
              "about": "Two fifths of a flock are away for longer than the others wait for them.",
              "nodes": 1200, "start": "settled", "network": { "loss": 0.01 },
              "timeline": [
                { "do": "await", "what": "leader", "within": "60s" },
                { "do": "partition", "nodes": "40%", "after": "5s" },
                { "do": "heal", "after": "70s" },
                { "do": "await", "what": "fullView", "within": "30s", "as": "oneView" }
              ]
            }
            """u8.ToArray());
        var result = new ScenarioRun(scenario, 1).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
        Assert.Equal(720 * 480, result.EvictionsTrue + result.EvictionsFalse);
        Assert.InRange(result.Awaited.Single(awaited => awaited.Name == "oneView").Seconds!.Value, 0, 2.5);
    }

    /// <summary>
    /// A newcomer that missed the first word of the flock's keys asked for them twice a second, and the waits of those who asked for its name
    /// had grown long by then: in these starts somebody was nameless to somebody for more than 5 s, in the first one for 26 s.
    /// </summary>
    [Theory]
    [InlineData(28)]
    [InlineData(42)]
    [InlineData(53)]
    [InlineData(54)]
    public void Newcomers_are_soon_known_by_name_where_much_is_lost(ulong seed)
    {
        var result = new ScenarioRun(ScenarioLibrary.Read("slow-starts"), seed).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
    }

    /// <summary>
    /// A welcome was lost, and with it the way to the key: in seeds 1 and 8 the flock held a newcomer that knew none of it, in 2 and 15 a newcomer
    /// a member that did not know it. Each evicted the other.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(8)]
    [InlineData(15)]
    public void Nobody_is_evicted_for_a_handshake_that_ended_halfway(ulong seed) =>
        AssertHeld(new ScenarioRun(ScenarioLibrary.Read("latecomers-far-apart"), seed).Run(TestContext.Current.CancellationToken));

    /// <summary>
    /// While ten deaf nodes go one after another some members cut 0.9 s later than others. A deaf one that had found itself evicted took a
    /// word of those for its return, refuted, and was back for all without any proof.
    /// </summary>
    [Theory]
    [InlineData(94)]
    [InlineData(136)]
    [InlineData(153)]
    public void Who_is_deaf_does_not_come_back_by_the_word_of_those_that_cut_last(ulong seed)
    {
        var result = Run("""
            { "nodes": 120, "start": "settled", "network": { "loss": 0.01 }, "runOn": "20s",
              "timeline": [{ "do": "await" }, { "do": "loss", "nodes": "8%", "inbound": 0.8, "after": "5s" }, { "do": "await", "what": "fullView", "within": "15s", "as": "removed" }] }
            """, seed);
        AssertHeld(result);
    }

    /// <summary>It asked the other voters for their votes thirty times a second, and those who watched it took that for signs of life.</summary>
    [Theory, InlineData(3), InlineData(18), InlineData(19), InlineData(22)]
    public void A_leader_that_goes_deaf_is_given_up_though_voters_watch_it(ulong seed) => AssertHeld(Run("""
        { "nodes": 20, "density": 0.1, "powerOn": { "over": "1s" }, "timeline": [
          { "do": "await", "what": "fencedLeader" }, { "do": "loss", "nodes": "leader", "inbound": 1, "after": "5s" }, { "do": "await", "what": "fullView", "within": "15s" }] }
        """, seed));

    /// <summary>It heard too few words of its eviction to believe them, took a new life each time, and was let in whenever the time of a proof was over.</summary>
    [Theory, InlineData(1), InlineData(2), InlineData(3), InlineData(4)]
    public void Who_hears_one_datagram_in_a_hundred_comes_back_once_at_most(ulong seed) => AssertHeld(Run("""
        { "nodes": 20, "start": "settled", "runOn": "240s", "restWithin": "1h", "expect": { "comebacks": 1, "rest": false },
          "timeline": [{ "do": "await", "what": "fencedLeader" }, { "do": "loss", "inbound": 0.99, "after": "5s" }] }
        """, seed));

    /// <summary>The two in some ten thousand that were too late: in one nobody found a stranger for 5 s, in the other nobody told one node for 24 s.</summary>
    [Theory]
    [InlineData(2961)]
    [InlineData(9473)]
    public void All_of_two_sealed_flocks_that_are_wired_together_are_soon_alarmed(ulong seed)
    {
        var result = new ScenarioRun(ScenarioLibrary.Read("cross-wired-sealed"), seed).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
    }

    [Fact]
    public void One_seed_gives_one_history_whatever_runs_beside_it()
    {
        var scenario = ScenarioLibrary.Read("mishaps");
        var alone = SeedSweep.Run(scenario, 1, 2, 1, null, TestContext.Current.CancellationToken);
        var together = SeedSweep.Run(scenario, 1, 2, 2, null, TestContext.Current.CancellationToken);
        Assert.Equal(alone.Select(it => it.TraceHash), together.Select(it => it.TraceHash));
        Assert.NotEqual(alone[0].TraceHash, alone[1].TraceHash);
    }

    [Fact]
    public void Keys_that_the_operator_orders_turn_through_a_lost_leader_and_a_partition()
    {
        var result = new ScenarioRun(ScenarioLibrary.Read("keys-ordered") with { Nodes = 24 }, 1).Run(TestContext.Current.CancellationToken);
        AssertHeld(result);
        Assert.Equal((4, 5u, 0, 0L, 0L), (result.Keys.Ordered, result.Keys.Generation, result.Keys.MembersLost, result.Keys.NoncesRepeated, result.Keys.ReplaysAccepted));
        Assert.InRange(result.Keys.Replays, 1_000, result.Keys.FramesSealed / 4);
    }

    /// <summary>Its voters took the copy for the leader that they had promised their support to, and both led at once (every seed).</summary>
    [Fact]
    public void A_copy_of_the_leader_s_disk_does_not_lead_beside_it() => AssertHeld(Run("""
        { "nodes": 5, "density": 0.1, "timeline": [
          { "do": "await", "what": "fencedLeader" }, { "do": "wait", "after": "10s" }, { "do": "clone", "nodes": "leader" },
          { "do": "wait", "after": "20s" }, { "do": "await", "what": "fencedLeader", "as": "again" }] }
        """));

    /// <summary>Nine were crashed, and all was said to have held.</summary>
    [Theory]
    [InlineData("""{ "nodes": 10, "timeline": [{ "do": "await" }, { "do": "crash", "nodes": 20 }] }""", "this is for 20 nodes, and there were 9")]
    [InlineData("""{ "nodes": 10, "timeline": [{ "do": "crash" }] }""", "none runs yet")]
    [InlineData("""{ "nodes": 10, "timeline": [{ "do": "await" }, { "do": "stepDown", "nodes": 1 }] }""", "did not step down")]
    public void A_step_that_finds_too_few_nodes_fails_the_run(string text, string lesson) => Assert.Contains(Run(text).Failures, failure => failure.Contains(lesson, StringComparison.Ordinal));

    /// <summary>It chose among those that ran, which are on already.</summary>
    [Theory, InlineData("2", 8), InlineData("\"75%\"", 9)]
    public void Machines_that_are_powered_on_by_chance_are_of_those_that_are_off(string nodes, int running)
    {
        var result = Run($$"""{ "nodes": 10, "timeline": [{ "do": "await" }, { "do": "crash", "nodes": 4 }, { "do": "powerOn", "nodes": {{nodes}}, "after": "10s" }, { "do": "await", "as": "back" }] }""");
        AssertHeld(result);
        Assert.Equal(running, result.Convergence[^1].Running);
    }

    [Fact]
    public void To_power_on_more_than_are_off_fails_the_run() => Assert.Equal(
        ["line 1: there was no node to do this to"], Run("""{ "nodes": 10, "start": "settled", "timeline": [{ "do": "powerOn", "nodes": 1 }] }""").Failures);

    /// <summary>Each came up on the first wire, alone, and of no rack; the second of two sealed flocks of one secret took its own newcomer for a stranger.</summary>
    [Theory, InlineData("reuseAddress"), InlineData("clone"), InlineData("duplicateAddress")]
    public void A_machine_in_the_place_of_another_is_on_its_wire_in_its_rack_and_of_its_flock(string step)
    {
        var run = new ScenarioRun(ScenarioReader.Read("mine.json", Encoding.UTF8.GetBytes($$"""
            { "nodes": 12, "start": "settled", "racks": [{ "name": "a" }, { "name": "b" }],
              "flocks": [{ "wire": "x", "sealed": true }, { "wire": "y", "sealed": true }],
              "timeline": [{ "do": "await" }, { "do": "{{step}}", "nodes": [10], "after": "2s" }, { "do": "wait", "after": "15s" }] }
            """)), 5);
        var result = run.Run(TestContext.Current.CancellationToken);
        Assert.Empty(result.Violations);
        var (original, newcomer) = (run.World.Nodes[10], run.World.Nodes[^1]);
        Assert.Equal((1, original.Flock, "b"), (newcomer.Wire, newcomer.Flock, newcomer.Rack));
    }

    /// <summary>Waking was no disturbance, and calm had lasted for long by then.</summary>
    [Fact]
    public void Who_sleeps_for_longer_than_the_world_may_take_to_rest_has_time_to_come_back() => AssertHeld(Run("""
        { "nodes": 12, "start": "settled", "restWithin": "20s", "timeline": [
          { "do": "await" }, { "do": "pause", "for": "40s" }, { "do": "wait", "after": "70s" }] }
        """));

    [Fact]
    public void An_order_that_no_node_takes_fails_the_run()
    {
        var result = Run("""{ "nodes": 8, "timeline": [{ "do": "await", "what": "fencedLeader" }, { "do": "refound", "nodes": "leader" }] }""");
        Assert.Contains("took no order: A leader is elected", Assert.Single(result.Failures), StringComparison.Ordinal);
        Assert.Empty(result.Violations);
    }

    [Fact]
    public void A_step_that_finds_nobody_or_comes_too_late_fails_the_run()
    {
        var scenario = ScenarioLibrary.Read("leader-crash") with { Nodes = 5, StartsSettled = false };
        var result = new ScenarioRun(scenario with { Timeline = [new Step(StepKind.Crash, 7) { Nodes = new NodePick(NodePickKind.Leader), After = TimeSpan.Zero }] }, 1).Run(TestContext.Current.CancellationToken);
        Assert.Contains(result.Failures, failure => failure.StartsWith("line 7: there was no node", StringComparison.Ordinal));
        result = new ScenarioRun(scenario with { Timeline = [new Step(StepKind.Await, 8) { Within = TimeSpan.FromSeconds(20) }, new Step(StepKind.Heal, 9) { At = TimeSpan.FromSeconds(0.01) }] }, 1).Run(TestContext.Current.CancellationToken);
        Assert.Contains(result.Failures, failure => failure.StartsWith("line 9: it is for 0.01 s", StringComparison.Ordinal));
    }

    [Fact]
    public void Views_that_change_though_nothing_is_done_to_the_world_are_counted()
    {
        var scenario = ScenarioLibrary.Read("rest-loss10") with { Nodes = 8, RunOn = TimeSpan.FromSeconds(30), Expect = new Expectations { ViewChanges = 0 } };
        var run = new ScenarioRun(scenario, 1);
        run.World.Wire.Swallows = (from, to) => run.World.Now > TimeSpan.FromSeconds(15) && (from == 3 || to == 3);
        Assert.Contains(run.Run(TestContext.Current.CancellationToken).Failures, failure => failure.Contains("viewChanges", StringComparison.Ordinal));
    }

    [Fact]
    public void An_awaited_crash_takes_its_time()
    {
        var result = Run("""{ "nodes": 16, "network": { "loss": 0.01 }, "timeline": [{ "do": "await" }, { "do": "crash", "after": "2s" }, { "do": "await", "what": "fullView", "as": "gone" }] }""");
        Assert.InRange(result.Awaited[^1].Seconds!.Value, 0.5, 10);
        Assert.True(result.Ok);
    }

    [Fact]
    public void What_is_expected_and_does_not_come_fails_the_run()
    {
        var result = Run("""{ "nodes": 8, "runOn": "5s", "expect": { "fullView": "1us", "steadyDatagramsPerSecond": 1, "leaderChanges": 0 }, "timeline": [{ "do": "await", "within": "1ms" }] }""");
        Assert.False(result.Ok);
        Assert.Empty(result.Violations);
        Assert.Contains(result.Failures, it => it.StartsWith("line 1: not rest within 0.001 s", StringComparison.Ordinal));
        Assert.Contains(result.Failures, it => it.StartsWith("steadyDatagramsPerSecond", StringComparison.Ordinal));
    }

    [Fact]
    public void Bytes_of_a_cold_start_are_the_mean_of_the_nodes_and_the_peak_is_the_worst_nodes()
    {
        var result = Run("""{ "nodes": 16, "runOn": "1s", "timeline": [{ "do": "await" }] }""");
        var (bytes, peak) = (result.ColdStart!.Bytes, result.PeakBytesPerSecond);
        Assert.True(bytes.Mean < bytes.Max && peak.Mean < peak.Max, $"{bytes} {peak}");

        Assert.Empty(Judgement.Of(result, new Expectations { ColdBytes = bytes.Mean, PeakBytesPerSecond = peak.Max }));
        Assert.Equal(["coldBytes", "peakBytesPerSecond"], Judgement.Of(result, new Expectations { ColdBytes = bytes.Mean - 1, PeakBytesPerSecond = peak.Max - 1 }).Select(it => it.Split(':')[0]));
    }

    [Fact]
    public void Two_flocks_with_a_wire_between_them_stay_two()
    {
        var result = Run("""{ "nodes": 16, "flocks": [{ "name": "a", "wire": "x" }, { "name": "b", "wire": "y" }], "timeline": [{ "do": "await" }, { "do": "crossWire", "after": "5s" }, { "do": "wait", "after": "20s" }], "expect": { "viewChanges": 0 } }""");
        Assert.True(result.Ok, string.Join('\n', result.Failures));
    }

    [Fact]
    public void Convergence_can_be_drawn()
    {
        var result = Run("""{ "nodes": 8, "powerOn": { "over": "1s" }, "runOn": "2s" }""");
        var text = ConvergenceText.Draw(result.Convergence, 60);
        Assert.Contains("100 %|", text, StringComparison.Ordinal);
        Assert.All(text.Split('\n'), line => Assert.InRange(line.Length, 0, 61));
        var svg = System.Xml.Linq.XDocument.Parse(ConvergenceSvg.Draw(result));
        Assert.Equal(2, svg.Descendants().Count(it => it.Name.LocalName == "polyline"));
    }

    private static void AssertHeld(RunResult result) => Assert.True(result.Ok, string.Join('\n', result.Violations.Select(it => it.ToString()).Concat(result.Failures)));

    private static RunResult Run(string text, ulong seed = 5) => new ScenarioRun(ScenarioReader.Read("mine.json", Encoding.UTF8.GetBytes(text)), seed).Run(TestContext.Current.CancellationToken);
}
