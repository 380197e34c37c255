using Crux.Monitoring;
using Crux.Operations.Services;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Cli.Tests.Placement;

public sealed class LargeWaitTests
{
    [Fact]
    public async Task A_large_wait_ends_with_a_summary_and_its_json_has_all_instances()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 1_000);

        var run = await node.RunAsync("restart s0 --wait");

        Assert.Contains("Done: 1000 of 1000 serving.", run.Out);
        Assert.InRange(run.Out.Count(it => it == '\n'), 4, 10);
        Assert.All(node.Requests, request => Assert.True(request is { KeepUnsettled: true, SummarizeAbove: 200 }));
        Assert.Equal(
            1_000,
            (await node.RunAsync("restart s0 --wait --json")).Json.GetProperty("instances").GetArrayLength()
        );
    }

    [Fact]
    public async Task A_wait_names_rebalance_only_if_that_would_spread_instances_and_is_not_under_way()
    {
        await using var node = new RecordedProctor(services: 1, instancesEach: 3);
        Assert.DoesNotContain("rebalance", (await node.RunAsync("restart s0 --wait")).Out);

        node.State.Services[0].CanSpread = true;
        Assert.Contains(
            "s0 share a node, while another node has none. 'crux rebalance'",
            (await node.RunAsync("restart s0 --wait")).Out
        );

        node.State.Rebalancing = true;
        Assert.DoesNotContain("rebalance", (await node.RunAsync("restart s0 --wait")).Out);
    }

    [Fact]
    public async Task A_summary_gives_the_same_verdicts_as_all_instances()
    {
        await using var node = new RecordedProctor(services: 3, instancesEach: 100);
        node.State.Services[2].Job = new() { Record = new() };
        string[] states = ["serving", "starting", "backoff", "failed", "unknown", "exited"];
        var random = new Random(7);
        for (var round = 0; round < 300; round++)
        {
            var whole = node.State.Clone();
            whole.Services[2].Job.Record.Succeeded = random.Next(2) == 0;
            foreach (var instance in whole.Instances.Where(_ => random.Next(200) == 0))
            {
                instance.State = states[random.Next(states.Length)];
                instance.Outdated = random.Next(2) == 0;
                instance.OutOfPlace = random.Next(3) == 0 ? "a rule" : "";
                instance.Status.Restarts = random.Next(2);
            }
            var summary = whole.Clone();

            InstanceSummary.Ensure(summary, new StateRequest { SummarizeAbove = 200, KeepUnsettled = true });

            Assert.InRange(summary.Instances.Count, 100, 120);
            Assert.Equal(WaitVerdict.OfServices(whole, 3), WaitVerdict.OfServices(summary, 3));
            Assert.Equal(WaitVerdict.OfDeletion(whole), WaitVerdict.OfDeletion(summary));
            Assert.Equal(WaitVerdict.Stall(whole), WaitVerdict.Stall(summary));
            Assert.Equal(WaitVerdict.IsHeld(whole), WaitVerdict.IsHeld(summary));
        }
    }

    [Fact]
    public async Task A_deletion_asks_for_the_absent_nodes_and_names_only_the_first()
    {
        await using var node = new RecordedProctor(services: 0, instancesEach: 0);
        node.State.Absent.AddRange(
            Enumerable.Range(0, 5_000).Select(number => new AbsentNode { Node = $"n{number}", MayRunList = true })
        );

        var run = await node.RunAsync("delete shop --wait");

        Assert.True(node.Requests.Single().IncludeAbsent);
        Assert.Contains("n19 and 4980 more", run.Error);
    }

    [Theory]
    [InlineData(200, 3_000, 150)]
    [InlineData(201, 5, 150)]
    [InlineData(201, 100, 900)]
    [InlineData(201, 3_000, 5_000)]
    public void Only_the_looks_at_a_large_state_are_paced_by_their_cost(int instances, int tookMs, int pauseMs)
    {
        var state = new PlacementState { Total = new() { Instances = instances } };

        Assert.Equal(
            pauseMs,
            LookPace.PauseAfter(TimeSpan.FromSeconds(2), TimeSpan.FromMilliseconds(tookMs), state).TotalMilliseconds
        );
    }

    [Theory]
    [InlineData(200, 0, 5)]
    [InlineData(200, 300, 30)]
    [InlineData(201, 0, 150)]
    public void The_first_looks_at_a_small_state_follow_each_other_quickly(int instances, int waitedMs, int pauseMs)
    {
        var state = new PlacementState { Total = new() { Instances = instances } };

        Assert.Equal(
            pauseMs,
            LookPace.PauseAfter(TimeSpan.FromMilliseconds(waitedMs), TimeSpan.Zero, state).TotalMilliseconds
        );
    }

    [Fact]
    public async Task The_overview_of_six_thousand_troubled_services_fits_a_message_between_nodes()
    {
        await using var node = new RecordedProctor(services: 6_000, instancesEach: 2);
        var text = new string('x', 1_000);
        foreach (var service in node.State.Services)
        {
            service.Statement = service.Refusal = service.WaitsFor = text;
            service.Rollout = new()
            {
                Summary = new() { Reason = text },
                WaitsFor = text,
            };
            service.Rollout.UnknownNodes.AddRange(Enumerable.Repeat("node-1234", 50));
        }
        var rollout = node.State.Services[0].Rollout;

        var overview = Overviews.Of(node.State, new StateRequest());

        Assert.InRange(overview.CalculateSize(), 0, 4 << 20);
        Assert.Equal(
            (6_000, 12_000, 200),
            (overview.State.Services.Count, overview.Serving, overview.State.Instances.Count)
        );
        Assert.Equal([6_000, 6_000], overview.Nodes.Select(it => it.Instances));
        Assert.Equal("and 47 more", overview.State.Services[0].Rollout.UnknownNodes[^1]);
        Assert.Equal(50, rollout.UnknownNodes.Count);
    }
}
