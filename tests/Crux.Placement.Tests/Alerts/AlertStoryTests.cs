using Crux.Intent;

namespace Crux.Placement.Tests.Alerts;

/// <summary>What an operator is told of failures, and of the operator's own work.</summary>
public sealed class AlertStoryTests
{
    private const string Database = """
        {
          exec "/db"
          volume data
        }
        """;

    private const string Shop = $$"""
        run db1 {{Database}}
        run web1 x3 after db1
        run agent1 on all {
          exec "/agent"
        }
        run lock1 {
          exec "/lock"
          exclusive
        }
        run cache1 {
          exec "/cache"
          stop-first
        }
        """;

    [Fact]
    public void An_instance_that_dies_for_good_is_told_within_20_seconds_with_its_cause_and_so_is_the_end()
    {
        var site = new AlertedFlock(3, Shop);
        var (node, began) = (site.Flock.Running("db1")[0].Node, site.Flock.Now);
        node.Crashes.Add("db1");
        site.Flock.Run(600);

        var (at, text) = Assert.Single(site.Messages);
        Assert.InRange((at - began).TotalSeconds, 10, 15);
        Assert.Matches($@"^db1 has 0 of 1 serving: db1.0 on {node.Name} .*crash.* See 'crux why db1'.$", text);

        node.Crashes.Clear();
        site.Flock.Run(900);
        Assert.Equal(2, site.Messages.Count);
        Assert.Matches(@"^Over: db1 has 0 of 1 serving.*\n.* No alert is open.$", site.Texts[1]);
    }

    [Fact]
    public void A_service_that_crashes_every_few_minutes_and_is_back_at_once_gives_one_alert()
    {
        var site = new AlertedFlock(1, $"run db1 {Database}");
        var node = site.Flock.Nodes[0];
        site.Flock.Run(60);
        for (var crashes = 1; crashes <= 5; crashes++)
        {
            node.Crashes.Add("db1");
            node.Step(site.Flock.Now);
            node.Crashes.Clear();
            // It needs two seconds to start.
            node.FailsChecks.Add("db1");
            site.Flock.Run(2);
            node.FailsChecks.Clear();
            site.Flock.Run(150);
            Assert.Equal(crashes < 3 ? 0 : 1, site.Texts.Count);
        }
        Assert.Matches("^db1 has 0 of 1 serving.* 3 times in 6 hours", site.Texts[0]);

        site.Flock.Run(600);
        Assert.StartsWith("Over: db1", site.Texts[^1]);
    }

    [Fact]
    public void A_lost_node_and_all_that_it_takes_down_give_one_message_also_if_the_leader_changes()
    {
        var site = new AlertedFlock(3, Shop);
        var node = site.Flock.Running("db1")[0].Node;
        site.CutPower(node);
        site.Flock.Run(20);
        Assert.StartsWith($"{node.Name} is lost. See 'crux doctor {node.Name}'.", Assert.Single(site.Texts));
        Assert.Contains("\ndb1 has 0 of 1 serving", site.Texts[0]);

        site.Flock.Run(120);
        var before = site.Messages.Count;
        site.ReplaceLeader();
        site.Flock.Run(600);
        Assert.Equal(before, site.Messages.Count);
        Assert.All(site.Texts.Skip(1), text => Assert.StartsWith("Over: ", text));

        node.PowerOn();
        site.Flock.Run(400);
        Assert.Equal(before + 1, site.Messages.Count);
        Assert.Matches($@"(?s)^Over: {node.Name} is lost.\nOver: db1 .*No alert is open.$", site.Texts[^1]);
    }

    [Fact]
    [Trait("Length", "Long")]
    public void A_node_that_was_shut_down_is_told_of_only_if_it_stays_away()
    {
        var site = new AlertedFlock(3, Shop);
        var node = site.Flock.Running("db1")[0].Node;
        site.ShutDown(node);
        site.Flock.Run(540);
        Assert.Empty(site.Texts);

        site.Flock.Run(120);
        Assert.Contains($"{node.Name} was shut down, and is not back.", Assert.Single(site.Texts));
        Assert.Contains("db1 has 0 of 1 serving", site.Texts[0]);
    }

    [Theory]
    [InlineData(false, 20)]
    [InlineData(true, 660)]
    public void A_drained_node_that_still_has_the_database_is_told_of_like_any_other(bool isShutDown, int seconds)
    {
        var site = new AlertedFlock(3, $"run db1 {Database}");
        var node = site.Flock.Running("db1")[0].Node;
        site.Drain(node, true);
        site.Flock.Run(60);

        if (isShutDown)
            site.ShutDown(node);
        else
            site.CutPower(node);
        site.Flock.Run(seconds * 0.4);
        Assert.Empty(site.Texts);
        site.Flock.Run(seconds * 0.6);

        Assert.Matches($"(?s)^{node.Name} (is lost|was shut down).*db1 has 0 of 1 serving", Assert.Single(site.Texts));
    }

    [Fact]
    public void A_drained_node_that_is_empty_may_stay_off()
    {
        var site = new AlertedFlock(3, "run web1 x3");
        site.Drain(site.Flock.Nodes[1], true);
        site.Flock.Run(60);
        site.CutPower(site.Flock.Nodes[1]);
        site.Flock.Run(660);

        Assert.Empty(site.Texts);
    }

    [Fact]
    [Trait("Length", "Long")]
    public void A_crash_is_told_although_a_drained_node_is_off()
    {
        var site = new AlertedFlock(3, Shop);
        var home = site.Flock.Running("db1")[0].Node;
        var other = site.Flock.Nodes.First(it => it != home);
        site.Drain(other, true);
        site.Flock.Run(60);
        site.CutPower(other);
        site.Flock.Run(900);
        Assert.Empty(site.Texts);

        home.Crashes.Add("db1");
        site.Flock.Run(20);
        Assert.StartsWith("db1 has 0 of 1 serving", Assert.Single(site.Texts));
    }

    [Fact]
    [Trait("Length", "Long")]
    public void A_revert_is_told_unless_an_operator_has_asked_for_it()
    {
        var site = new AlertedFlock(3, "run web1 x3");
        site.Flock.Update(2);
        site.Flock.RunUntil("done");
        Assert.Null(site.Flock.Control("revert"));
        site.Flock.Run(120);
        Assert.Empty(site.Texts);

        site.Flock.Update(3, "crash");
        site.Flock.RunUntil("reverted");
        site.Flock.Run(120);
        Assert.StartsWith("The last update of web1 was reverted: ", Assert.Single(site.Texts));
    }

    [Fact]
    public void A_receiver_for_one_list_hears_of_its_services_and_not_of_the_node()
    {
        var site = new AlertedFlock(3, $"run db1 {Database}");
        site.Receiver.Filter = new() { Lists = { "shop" } };
        site.CutPower(site.Flock.Running("db1")[0].Node);
        site.Flock.Run(60);

        Assert.Matches("^db1 has 0 of 1 serving[^\n]*$", Assert.Single(site.Texts));
    }

    [Fact]
    public void Each_kind_of_healthy_change_gives_no_message() => Assert.Empty(Operate(TimeSpan.Zero));

    [Fact]
    [Trait("Length", "Long")]
    public void A_day_of_healthy_deploys_drains_and_reboots_gives_no_message()
    {
        var texts = Operate(TimeSpan.FromDays(1));
        TestContext.Current.TestOutputHelper!.WriteLine($"messages: {texts.Count}");
        Assert.Empty(texts);
    }

    [Fact]
    [Trait("Length", "Long")]
    public void Losing_8_of_40_nodes_gives_at_most_three_messages() =>
        LoseRack(40, 8, $"run web1 x80\nrun db1 x8 {Database}");

    [Fact]
    [Trait("Length", "Long")]
    public void Losing_200_of_5000_nodes_gives_at_most_three_messages() =>
        LoseRack(
            5_000,
            200,
            string.Join('\n', Enumerable.Range(1, 400).Select(it => $"run app{it} x{1 + (it % 3)} {{ exec \"/app\" }}"))
        );

    // The nodes that run most are lost, and are noticed over 20 seconds.
    private static void LoseRack(int nodes, int lost, string list)
    {
        var site = new AlertedFlock(nodes, list);
        foreach (
            var some in site.Flock.Nodes.OrderByDescending(it => it.Running.Count()).Take(lost).ToList().Chunk(lost / 4)
        )
        {
            Array.ForEach(some, site.CutPower);
            site.Flock.Run(5);
        }
        site.Flock.Run(480);

        TestContext.Current.TestOutputHelper!.WriteLine(
            $"messages: {site.Messages.Count}\n{string.Join("\n\n", site.Texts)}"
        );
        Assert.InRange(site.Messages.Count, 1, 3);
        Assert.Matches(@"^\d+ nodes are lost: ", site.Texts[0]);
    }

    /// <summary>Rounds of an operator's work, for at least one round.</summary>
    private static List<string> Operate(TimeSpan time)
    {
        var site = new AlertedFlock(4, Shop);
        var (flock, end) = (site.Flock, site.Flock.Now + time);
        var random = new Random(122);
        var round = 0;
        do
        {
            flock.Apply(Shop.Replace("{\n", $"{{\nenv ROUND = \"{++round}\"\n", StringComparison.Ordinal));
            flock.Run(90);
            flock.Update(round + 1);
            flock.Run(90);
            flock.Write(IntentKeys.Restarts + "db1", []);
            flock.Run(60);

            var node = round == 1 ? flock.Running("db1")[0].Node : flock.Nodes[random.Next(4)];
            site.ShutDown(node);
            flock.Run(random.Next(20, 300));
            node.PowerOn();
            flock.Run(120);

            node = round == 1 ? flock.Running("db1")[0].Node : flock.Nodes[random.Next(4)];
            site.Drain(node, true);
            flock.Run(60);
            // Only a node that the drain has emptied may stay off.
            var offSeconds = node.Running.Any() ? random.Next(60, 400) : random.Next(660, 900);
            site.ShutDown(node);
            site.ReplaceLeader();
            flock.Run(offSeconds);
            node.PowerOn();
            flock.Run(60);
            site.Drain(node, false);
            flock.Run(120);
        } while (flock.Now < end);
        Assert.All(flock.State.Services, service => Assert.Equal(service.Wanted, service.Ready));
        return site.Texts;
    }
}
