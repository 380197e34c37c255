using Crux.Placement.Proctor;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;
using Grpc.Core;

namespace Crux.Placement.Tests;

public sealed class StateViewTests
{
    private readonly SimulatedFlock _flock = new(12);

    public StateViewTests()
    {
        _flock.Apply("run web1 x24 { exec \"/bin/web\" }\nrun db1 x1 { exec \"/bin/db\" }");
        _flock.Apply("run mail1 x3 { exec \"/bin/mail\" }", name: "office");
        _flock.Run(8);
    }

    private PlacementState Ask(StateRequest request) => StateView.Of(_flock.Proctor.Snapshot, request);

    [Fact]
    public void Instances_come_in_the_order_of_ps_and_each_filter_gives_its_part_of_them()
    {
        var all = Ask(new()).Instances;
        var node = _flock.Nodes[10];
        StateRequest[] requests =
        [
            new() { List = "office" },
            new() { Service = "web1" },
            new() { Service = "web1", Index = 0 },
            new() { Node = node.Name },
            new() { Node = node.Id.ToString(), List = "shop" },
        ];

        Assert.Equal(28, all.Count);
        Assert.Equal(all.OrderBy(it => it.Name, StringComparer.Ordinal).ThenBy(it => it.Status.Index), all);
        foreach (var request in requests)
        {
            Assert.NotEmpty(Ask(request).Instances);
            Assert.Equal(all.Where(it => InstanceStates.Matches(request, it)), Ask(request).Instances);
        }
        var onNode = Ask(new() { Node = node.Name });
        Assert.Equal(onNode.Instances.Select(it => it.Name).Distinct(), onNode.Services.Select(it => it.Name));
    }

    [Theory]
    [InlineData(false, 5)]
    [InlineData(true, 5)]
    [InlineData(true, 28)]
    public void The_leaders_summary_is_the_one_that_follows_from_all_instances(bool keepsUnsettled, int limit)
    {
        _flock.Nodes[3].IsConnected = false;
        _flock.Run(2);
        var request = new StateRequest
        {
            SummarizeAbove = limit,
            KeepUnsettled = keepsUnsettled,
            TallyNodes = true,
        };
        var expected = Ask(new());
        var away = expected.Instances.Count(it => it.State == InstanceStates.Unknown);
        expected.IsOrdered = false;
        InstanceSummary.Ensure(expected, request);

        var summary = Ask(request);

        Assert.Equal(expected, summary);
        Assert.Equal(
            new InstanceTally
            {
                Instances = 28,
                Serving = 28 - away,
                Troubled = away,
            },
            summary.Total
        );
        Assert.Equal(keepsUnsettled && limit < 28 ? away : limit, summary.Instances.Count);
        Assert.Equal(InstanceStates.Unknown, summary.Instances[0].State);
    }

    [Fact]
    public void A_summary_for_a_horde_counts_nothing_of_the_flock()
    {
        var summary = Ask(
            new()
            {
                Horde = "other",
                SummarizeAbove = 5,
                TallyNodes = true,
            }
        );

        Assert.Equal(new InstanceTally(), summary.Total);
        Assert.Empty(summary.ServiceTallies.Concat(summary.NodeTallies));
    }

    [Fact]
    public void The_look_after_an_apply_has_only_the_revision_and_a_refusal()
    {
        var request = new StateRequest { List = "shop", OnlyRefusal = true };
        Assert.Equal(Ask(new() { List = "shop" }).Revision, Ask(request).Revision);
        Assert.InRange(Ask(request).CalculateSize(), 1, 20);

        _flock.Apply("run web1 x24 { exec \"/bin/web\" }\nrun db1 x1 where label(none) { exec \"/bin/db\" }");
        _flock.Run(2);

        Assert.NotEmpty(Assert.Single(Ask(request).Services).RefusedChange);
        Assert.Empty(Ask(request).Instances);
    }

    [Fact]
    public void Absent_nodes_and_instances_are_left_out_for_those_who_do_not_need_them()
    {
        _flock.Nodes[3].PowerOff();
        _flock.RunUntil(() => _flock.State.Absent.Count > 0);

        var state = Ask(new() { OmitInstances = true });

        Assert.Equal((0, 0, 3), (state.Absent.Count, state.Instances.Count, state.Services.Count));
    }

    [Fact]
    public void Parts_are_bounded_and_built_as_they_are_read()
    {
        var built = 0;
        var instances = Enumerable
            .Range(0, 1_000)
            .Select(_ => new InstanceState { Name = $"{built++}", Stage = new string('x', 1_000) });
        var parts = StateParts.Split(new StateAnswer(new() { Revision = 7 }, [], instances, []));

        Assert.Equal(7, parts.Take(2).ToList()[0].Revision);
        Assert.InRange(built, 1, 70);
        Assert.All(parts, part => Assert.InRange(part.CalculateSize(), 1, StateParts.PartBytes + 2_000));
        Assert.Equal(1_000, parts.Sum(part => part.Instances.Count));
    }

    [Fact]
    public async Task A_relay_substitutes_its_own_answer_only_before_the_first_part()
    {
        var own = new StateAnswer(new() { Unavailable = "no leader" }, [], [], []);
        var cancel = TestContext.Current.CancellationToken;
        Assert.Equal([own.Head], await StateParts.RelayAsync(Breaking(0), _ => own, cancel).ToListAsync(cancel));

        await using var relayed = StateParts.RelayAsync(Breaking(1), _ => own, cancel).GetAsyncEnumerator(cancel);
        Assert.True(await relayed.MoveNextAsync());
        Assert.Equal(
            StatusCode.Aborted,
            (await Assert.ThrowsAsync<RpcException>(() => relayed.MoveNextAsync().AsTask())).StatusCode
        );

        static IAsyncEnumerable<PlacementState> Breaking(int after) =>
            AsyncEnumerable
                .Range(0, 2)
                .Select(number => number < after ? new PlacementState() : throw new IOException());
    }

    [Fact]
    public void A_preview_that_exceeds_a_message_keeps_its_services_and_totals()
    {
        var change = new ServiceChange
        {
            Before = { "same", "old" },
            After = { "same", "new" },
            Totals = { ["move"] = 100 },
        };
        change.Steps.AddRange(
            Enumerable.Repeat(
                new PlanStep
                {
                    Action = "move",
                    From = "rack-12-node-34",
                    To = "rack-56-node-78",
                },
                100
            )
        );
        Assert.Equal(change, PreviewSize.Fit(new() { Services = { change.Clone() } }).Services[0]);

        var reply = PreviewSize.Fit(new() { Services = { Enumerable.Range(0, 6_000).Select(_ => change.Clone()) } });

        Assert.InRange(reply.CalculateSize(), 0, PreviewSize.MaxBytes);
        Assert.Equal(600_000, reply.Services.Sum(service => service.Totals["move"]));
        Assert.Equal((10, "new"), (reply.Services[0].Steps.Count, reply.Services[0].After.Single()));
        Assert.Single(reply.Warnings);
    }
}
