using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Moves;
using Crux.Scheduling.Volumes;

namespace Crux.Placement.Tests.Moves;

public sealed class MoveTests
{
    [Fact]
    public void All_volumes_of_an_instance_move_and_the_old_copy_expires_only_while_the_new_one_is_there()
    {
        var world = new MovingFlock("run web1 { volume data\n volume logs }");
        world.Request("n3");
        Assert.Equal(("Done", "n3"), (world.Finish(), world.Flock.Where("web1")));
        Assert.Equal(
            "web1.0.data n1 moved, web1.0.data n3 in-use, web1.0.logs n1 moved, web1.0.logs n3 in-use",
            world.Volumes
        );

        world.Nodes[2].PowerOff();
        world.Flock.Skip(MoveStep.OldCopyLife);
        world.Flock.Run(700);
        Assert.Contains("n1 moved", world.Volumes);
        world.Nodes[2].PowerOn();
        world.Flock.Run(30);
        Assert.Equal("web1.0.data n3 in-use, web1.0.logs n3 in-use", world.Volumes);
        Assert.Empty(world.MoveOf()!.OldCopies);
    }

    [Fact]
    public void A_move_waits_until_the_size_of_its_volumes_is_known()
    {
        var world = new MovingFlock();
        world.Nodes[0].Disk.IsMeasured = false;
        world.Flock.Run(2);
        world.Request("n3");
        world.Flock.Run(30);
        Assert.Equal(MovePhase.Requested, world.MoveOf()!.Phase);

        world.Nodes[0].Disk.IsMeasured = true;
        Assert.Equal("Done", world.Finish());
    }

    [Fact]
    public void An_instance_that_never_serves_on_the_new_node_keeps_its_old_copy_and_can_move_back()
    {
        var world = new MovingFlock();
        world.Nodes[2].Crashes.Add("web1");
        world.Request("n3");
        world.Flock.Run(30);
        world.Flock.Skip(2 * MoveStep.OldCopyLife);
        world.Flock.Run(30);
        Assert.Equal(
            (MovePhase.Starting, "web1.0.data n1 moved, web1.0.data n3 in-use"),
            (world.MoveOf()!.Phase, world.Volumes)
        );

        world.Request("n1");
        Assert.Equal(("Done", "n1"), (world.Finish(), world.Flock.Where("web1")));
    }

    [Theory]
    [InlineData("n2", "n2 can't take it: apart")]
    [InlineData("n3", "n3 can't take it: It lacks rsync")]
    [InlineData("n4", "n4 can't take it: where")]
    [InlineData("n9", "No connected node is called n9")]
    [InlineData("", "No other node can take it")]
    public void A_node_that_cannot_take_the_instance_is_refused_before_anything_stops(string to, string problem)
    {
        var world = new MovingFlock("run web1 x2 where name != \"n4\" apart node { volume data }");
        var pids = world.Flock.Pids("web1");
        world.Nodes[2].Disk.Obstacle = "It lacks rsync.";
        world.Flock.Run(2);
        world.Request(to, index: 1 - world.Flock.Running("web1").Single(it => it.Node.Name == "n2").Status.Index);
        world.Finish();
        var refusal = world.Flock.Proctor.Intent.Moves.Values.Single().Problem;
        Assert.True(refusal.StartsWith(problem, StringComparison.Ordinal), refusal);
        Assert.Equal(pids, world.Flock.Pids("web1"));
    }

    [Fact]
    public void A_node_that_lacks_the_program_is_found_out_before_the_instance_stops()
    {
        var world = new MovingFlock("run web1 { exec \"/web\"\n volume data }");
        var pids = world.Flock.Pids("web1");
        world.Nodes[2].Lacks.Add("/web");
        world.Request("n3");
        Assert.Equal("Undone n3 can't take it: No such program.", world.Finish());
        Assert.Equal(pids, world.Flock.Pids("web1"));
    }

    [Fact]
    public void A_drain_moves_one_instance_of_a_service_at_a_time_with_its_sidecar()
    {
        var world = new MovingFlock("run web1 x3 { volume data }\nrun tail1 beside web1 { exec \"/tail\" }", nodes: 1);
        world.Nodes.AddRange(Enumerable.Range(2, 3).Select(number => new SimulatedNode(number)));
        world.Flock.Run(10);
        Assert.Equal("n1 n1 n1", world.Flock.Where("web1"));
        world.Flock.Invariant += () => Assert.InRange(world.Flock.Serving("web1"), 2, 3);
        world.Flock.Write(IntentKeys.Drains + world.Nodes[0].Id, []);
        for (var index = 0; index < 3; index++)
            world.Request(index: index, forDrain: true);
        world.Finish();
        Assert.Equal(("n2 n3 n4", "n2 n3 n4"), (world.Flock.Where("web1"), world.Flock.Where("tail1")));
    }

    [Fact]
    public void An_instance_starts_again_on_its_draining_node_when_the_last_pass_fails()
    {
        var world = new MovingFlock();
        world.Flock.Write(IntentKeys.Drains + world.Nodes[0].Id, []);
        world.Request("n3", forDrain: true);
        world.Flock.RunUntil(() => world.Flock.Running("web1").Count == 0);
        world.Nodes[2].Disk.IsFull = true;
        Assert.Equal(("Undone The copy has failed.", "n1"), (world.Finish(), world.Flock.Where("web1")));
        Assert.Equal(("web1.0.data n1 in-use", 0), (world.Volumes, world.Nodes[2].Disk.IncomingCount));
    }

    [Fact]
    public void The_old_copy_takes_over_from_a_lost_node_only_when_an_operator_releases_the_binding()
    {
        var world = new MovingFlock();
        world.Request("n3");
        world.Flock.RunUntil(() => world.MoveOf()!.Phase == MovePhase.Starting);
        world.Nodes[2].PowerOff();
        world.Flock.Run(120);
        Assert.Empty(world.Flock.Running("web1"));

        world.Flock.Commit([new(IntentKeys.Volumes + "web1.0.data", null), new(IntentKeys.Moves + "web1.0", null)]);
        world.Flock.Run(10);
        world.Nodes[2].PowerOn();
        world.Flock.Run(10);
        Assert.Equal(
            ("n1", "web1.0.data n1 in-use", 0),
            (world.Flock.Where("web1"), world.Volumes, world.Nodes[2].Disk.IncomingCount)
        );
    }

    [Fact]
    public void A_volume_that_no_list_uses_moves_too()
    {
        var world = new MovingFlock();
        world.Flock.Write(IntentKeys.Lists + "shop", null);
        world.Flock.Run(10);
        world.Request("n2");
        Assert.Equal(("Done", "web1.0.data n1 moved, web1.0.data n2 unused"), (world.Finish(), world.Volumes));
        world.Flock.Apply("run web1 { volume data }");
        world.Flock.Run(10);
        Assert.Equal("n2", world.Flock.Where("web1"));
    }

    [Theory]
    [InlineData("Requested")]
    [InlineData("Copying")]
    [InlineData("Cutover")]
    [InlineData("Starting")]
    public void A_backup_from_the_middle_of_a_move_does_not_bring_the_old_copy_back(string phase)
    {
        var world = new MovingFlock();
        world.Request("n3");
        world.Flock.RunUntil(() => $"{world.MoveOf()!.Phase}" == phase);
        var backup = world.Flock.Store.List();
        world.Finish();
        world.Flock.Restore(backup);
        world.Flock.Run(60);
        Assert.False(world.MoveOf()!.IsUnderWay());
        Assert.Equal("web1.0.data n1 moved, web1.0.data n3 in-use", world.Volumes);
    }
}
