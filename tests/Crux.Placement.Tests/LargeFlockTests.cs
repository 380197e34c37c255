using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

/// <summary>What proctor does differently once a flock or a change is large.</summary>
public sealed class LargeFlockTests
{
    [Fact]
    public void Nodes_that_return_steadily_over_two_minutes_get_their_instances_back_and_no_stand_in_is_started()
    {
        var flock = Started(nodes: 60, "run web1 x120");
        var ids = IdsOf(flock);
        var starts = flock.Nodes.Sum(node => node.StartRequests);
        flock.Nodes.ForEach(node => node.PowerOff());
        flock.ReplaceProctor();

        foreach (var node in flock.Nodes)
        {
            node.PowerOn();
            flock.Run(2);
        }
        flock.Run(30);

        Assert.Equal(ids, IdsOf(flock));
        Assert.Equal(starts + 120, flock.Nodes.Sum(node => node.StartRequests));
        Assert.Null(flock.State.Hold);
    }

    [Fact]
    public void Nodes_that_arrive_one_after_the_other_are_added_in_batches()
    {
        var arrivals = new NodeArrivals();
        var now = new Instant(TimeSpan.TicksPerHour);
        NodeId[] nodes = [new(0, 1), new(0, 2), new(0, 3)];
        Assert.False(arrivals.TryDelay(nodes[0], new(), now));
        arrivals.NoteBatch(now, nodes: 5_000);

        Assert.All(nodes[1..], node => Assert.True(arrivals.TryDelay(node, new(), now)));
        arrivals.Forget(nodes[1]);
        Assert.Empty(arrivals.ListDue(now + TimeSpan.FromSeconds(1)));
        Assert.Equal([nodes[2]], arrivals.ListDue(now + TimeSpan.FromSeconds(2)).Select(it => it.Key));
    }

    [Fact]
    [Trait("Length", "Long")]
    public void A_rollout_on_more_nodes_than_proctor_steps_at_once_ends_with_every_instance_replaced()
    {
        var flock = Started(nodes: 150, "run web1 x300");

        flock.Update(2);
        flock.RunUntil("done");
        flock.Run(10);

        Assert.Equal(new string('2', 300), flock.Versions);
    }

    [Fact]
    public void A_listed_service_that_waits_for_its_first_plan_is_counted_and_not_called_unknown()
    {
        var flock = Started(nodes: 1, "run web1");
        flock.Apply(
            string.Join('\n', Enumerable.Range(100, 900).Select(number => $"run s{number} x0 {{ exec \"/s\" }}")),
            name: "many"
        );
        flock.Run(0.5);

        var last = StateView.Of(flock.Proctor.Snapshot, new() { Service = "s999" });
        Assert.Equal((0, 1), (last.Services.Count, last.Unplanned));
        Assert.Equal(901, flock.State.Services.Count + flock.State.Unplanned);
        Assert.Equal(0, StateView.Of(flock.Proctor.Snapshot, new() { Service = "typo1" }).Unplanned);
        flock.Run(30);
        Assert.Equal((901, 0), (flock.State.Services.Count, flock.State.Unplanned));
    }

    [Fact]
    public void A_new_proctor_calls_nothing_unplaced_until_the_nodes_have_had_time_to_report()
    {
        var flock = Started(nodes: 3, "run web1 x3 apart node");
        flock.Nodes[2].IsConnected = false;
        flock.ReplaceProctor();

        flock.Run(5);
        Assert.Equal(0, flock.State.Services[0].Unplaced);
        flock.Run(30);
        Assert.Equal(1, flock.State.Services[0].Unplaced);
    }

    [Fact]
    public void A_node_that_was_lost_with_instances_is_named_for_an_hour_although_all_serve()
    {
        var flock = Started(nodes: 3, "run web1 x3");
        flock.Nodes[2].IsConnected = false;

        flock.Run(30);
        Assert.Equal(3, flock.State.Services[0].Ready);
        Assert.StartsWith("The scheduler has lost n3,", flock.State.LostNodes);
        Assert.Equal(
            "",
            StateView.Of(flock.Proctor.Snapshot with { Situation = Later(flock.Proctor.Snapshot) }, new()).LostNodes
        );

        static Scheduling.Changes.Situation Later(ProctorSnapshot snapshot) =>
            snapshot.Situation with
            {
                Now = snapshot.Situation.Now + TimeSpan.FromHours(1),
            };
    }

    private static SimulatedFlock Started(int nodes, string list)
    {
        var flock = new SimulatedFlock(nodes);
        flock.Run(5);
        flock.Apply(list);
        flock.RunUntil("done");
        flock.Run(5);
        return flock;
    }

    private static List<string> IdsOf(SimulatedFlock flock) =>
        [.. flock.Running("web1").Select(it => $"{it.Node.Name} {it.Status.Id}").Order()];
}
