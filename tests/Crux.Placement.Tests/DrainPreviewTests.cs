using Crux.Intent;
using Crux.Placement.Tests.Moves;
using Crux.Placement.Tests.NamedVolumes;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

/// <summary>The preview of a drain is compared with what the drain then does.</summary>
public sealed class DrainPreviewTests
{
    private const string Agent = "run agent1 on all { exec \"/agent\" }\n";

    [Theory]
    [InlineData("run web1 x3", "move web1.0", "")]
    [InlineData(Agent + "run web1", "stop agent1.0, move web1.0", "")]
    [InlineData(Agent + "run web1 { exclusive }", "stop agent1.0, move web1.0", "")]
    [InlineData("run web1 on all { volume data }", "stop web1.0", "")]
    [InlineData("run web1 x3 apart node", "", "web1.0 rules")]
    [InlineData("run web1 { volume data }\nrun tail1 beside web1 { exec \"/t\" }", "", "tail1.0 order, web1.0 volume")]
    [InlineData("run web1\nrun tail1 beside web1 { exec \"/t\" }", "move tail1.0, move web1.0", "")]
    [InlineData(Agent + "once job1 where name == \"n1\" { exec \"/slow\" }", "stop agent1.0", "job1.0 job")]
    [InlineData(
        Agent
            + "run web1 x3 apart node\nrun pin1 where name == \"n1\" { exec \"/p\" }\n"
            + "run db1 where name != \"n2\" and name != \"n3\" { exec \"/db\"\n volume data }",
        "",
        "agent1.0 order, db1.0 volume, pin1.0 rules, web1.2 rules"
    )]
    public void What_the_preview_leaves_running_is_what_the_drain_leaves(string list, string steps, string staying)
    {
        var flock = new SimulatedFlock(3);
        flock.Apply(list);
        flock.Run(20);

        var preview = Preview(flock);
        flock.Write(IntentKeys.Drains + flock.Nodes[0].Id, "n1"u8.ToArray());
        flock.Run(60);

        Assert.Equal((steps, staying), (StepsOf(preview), StayingOf(preview)));
        var left = StateView.Of(flock.Proctor.Snapshot, new() { Node = "n1" });
        // The job of this test never ends, and the agent stops after it.
        var expected = preview.Staying.Select(it => it.Service).Concat(list.Contains("job1") ? ["agent1"] : []);
        Assert.Equal(expected.Order(), left.Instances.Select(it => it.Name));
        Assert.Equal(left.Instances.Count, left.Drains.Single().Left);
        Assert.Equal(staying, StayingOf(Preview(flock)));
    }

    [Theory]
    [InlineData("", "stop agent1.0, move web1.0", "")]
    [InlineData("where name == \"n1\"", "", "agent1.0 order, web1.0 rules")]
    public void A_volume_moves_on_request_if_another_node_can_take_it(string rule, string steps, string staying)
    {
        var world = new MovingFlock($"{Agent}run web1 {rule} {{ volume data }}");
        world.Flock.Run(5);

        var preview = Preview(world.Flock, movesVolumes: true);
        world.Flock.Write(IntentKeys.Drains + world.Nodes[0].Id, "n1"u8.ToArray());
        world.Request(forDrain: true);
        world.Finish();
        world.Flock.Run(30);

        Assert.Equal((steps, staying), (StepsOf(preview), StayingOf(preview)));
        Assert.Equal(preview.Staying.Count, world.Nodes[0].Running.Count());
    }

    [Theory]
    [InlineData("", "move a1.0, move b1.0", "")]
    [InlineData("where name == \"n1\"", "", "a1.0 rules, b1.0 rules")]
    public void The_users_of_a_named_volume_move_together_or_not_at_all(string rule, string steps, string staying)
    {
        var flock = new SharingFlock(
            $"volume files\nrun a1 {{ exec \"/a\"\n mount files }}\nrun b1 {rule} {{ exec \"/b\"\n mount files }}"
        ).Flock;
        flock.Run(10);

        var preview = Preview(flock, movesVolumes: true);

        Assert.Equal((steps, staying), (StepsOf(preview), StayingOf(preview)));
        Assert.Equal("a1.0 volume, b1.0 volume", StayingOf(Preview(flock)));
    }

    [Fact]
    public void A_mount_stays_also_when_volumes_move()
    {
        var flock = SimulatedContainers.NewFlock(3);
        flock.RunContainers("run web1 {\nimage\nmount \"/srv/data\" at \"/data\"\n}");

        var preview = Preview(flock, movesVolumes: true);

        Assert.Equal(("", "web1.0 rules"), (StepsOf(preview), StayingOf(preview)));
        Assert.Contains("/srv/data", preview.Staying[0].Reason);
    }

    [Fact]
    public void An_update_that_waits_is_no_part_of_a_drain()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply("run web1 x3 { update canary 1 }");
        flock.RunUntil("done");
        flock.Update(2);
        flock.Run(30);

        Assert.Equal("move web1.0", StepsOf(Preview(flock)));
    }

    private static PreviewReply Preview(SimulatedFlock flock, bool movesVolumes = false) =>
        flock.Preview(
            new()
            {
                LostKey = "node",
                LostValue = "n1",
                Drains = true,
                MovesVolumes = movesVolumes,
            }
        );

    private static string StepsOf(PreviewReply preview) =>
        string.Join(
            ", ",
            preview.Services.SelectMany(it => it.Steps, (service, step) => $"{step.Action} {service.Name}.{step.Index}")
        );

    private static string StayingOf(PreviewReply preview) =>
        string.Join(", ", preview.Staying.Select(it => $"{it.Service}.{it.Index} {it.Cause}"));
}
