using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using static Crux.Placement.Tests.Order.Shop;

namespace Crux.Placement.Tests.Order;

/// <summary>Errors that a new version has not caused revert nothing, and its own still do.</summary>
public sealed class ExcuseTests
{
    private const string List = """
        run db1 where name == "n3" {
          exec "/db"
          volume data
        }
        run app1 where name == "n2" after db1 { exec "/app" }
        run web1 where name == "n1" after app1 at most 30s {
          stop-first
          watch 40s
        """;

    private static SimulatedFlock Updating()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply($"{List}\n}}");
        flock.RunUntil("done");
        flock.Update(2);
        flock.RunUntil(() => flock.Versions == "2" && flock.Serving("web1") == 1);
        flock.Run(2);
        return flock;
    }

    private static void Call(SimulatedNode node, string instance, bool fails)
    {
        foreach (var status in node.Running.Where(it => it.Instance == instance))
            node.CountCalls(status.Id, finished: 3, failed: fails ? 3 : 0);
    }

    // The database takes 15 s to start.
    private static void RestartDatabase(SimulatedFlock flock, Action<bool> harm)
    {
        flock.Invariant = () => harm(flock.Serving("db1") == 0);
        flock.Nodes[2].Starting += _ => flock.Nodes[2].FailsChecks.Add("db1");
        flock.Write(IntentKeys.Restarts + "db1", []);
        flock.Run(15);
        flock.Nodes[2].FailsChecks.Clear();
    }

    [Theory]
    [InlineData("errors")]
    [InlineData("crashes")]
    [InlineData("checks")]
    public void What_happens_while_an_indirect_dependency_restarts_does_not_count(string harm)
    {
        var flock = Updating();
        var node = flock.Nodes[0];
        var harmed =
            harm == "crashes" ? node.Crashes
            : harm == "checks" ? node.FailsChecks
            : [];

        RestartDatabase(flock, isDown =>
        {
            Call(node, "web1_2", isDown && harm == "errors");
            _ = isDown ? harmed.Add("web1") : harmed.Remove("web1");
        });
        flock.Run(90);

        Assert.Equal(("2 done", "2"), (StateOf(flock, "web1"), flock.Versions));
    }

    [Fact]
    public void A_new_leader_does_not_count_errors_that_were_excused()
    {
        var flock = Updating();
        RestartDatabase(flock, isDown => Call(flock.Nodes[0], "web1_2", isDown));
        flock.Run(10);

        flock.ReplaceProctor();
        flock.Run(90);

        Assert.Equal("2 done", StateOf(flock, "web1"));
    }

    [Fact]
    public void Errors_that_go_on_after_the_restart_revert()
    {
        var flock = Updating();

        RestartDatabase(flock, _ => Call(flock.Nodes[0], "web1_2", fails: true));
        Assert.Equal("2 rolling", StateOf(flock, "web1"));
        flock.Run(20);

        Assert.Equal("2 reverted", StateOf(flock, "web1"));
    }

    [Fact]
    public void Errors_while_the_node_of_a_dependency_reboots_do_not_count()
    {
        var flock = Updating();
        flock.Invariant = () => Call(flock.Nodes[0], "web1_2", flock.Serving("db1") == 0);

        flock.Nodes[2].PowerOff();
        flock.Run(60);
        flock.Nodes[2].PowerOn();
        flock.Run(90);

        Assert.Equal("2 done", StateOf(flock, "web1"));
    }

    [Fact]
    public void Errors_that_the_old_version_begins_to_have_on_the_same_node_do_not_count()
    {
        var flock = new SimulatedFlock(4);
        flock.Apply("run web1 x4 { update canary 1 }");
        flock.RunUntil("done");
        foreach (var (node, status) in flock.Running("web1"))
            node.CountCalls(status.Id, finished: 1_000_000, failed: 0);
        flock.Update(2);
        flock.Run(10);
        var sick = flock.Running("web1").Single(it => it.Status.Instance == "web1_2").Node;

        for (var step = 0; step < 20; step++, flock.Run(0.5))
        {
            flock.Nodes.ForEach(node => Call(node, "web1_1", node == sick));
            Call(sick, "web1_2", fails: true);
        }

        Assert.Equal("2 rolling", StateOf(flock, "web1"));
    }

    [Fact]
    public void A_node_that_can_write_nothing_reverts_no_version()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply("run web1 x2");
        flock.RunUntil("done");

        flock.Running("web1")[0].Node.DiskProblem = $"Its disk is read-only, so {Assignments.TakesNone}.";
        flock.Update(2);
        flock.Run(400);

        Assert.DoesNotContain("revert", StateOf(flock, "web1"), StringComparison.Ordinal);
    }
}
