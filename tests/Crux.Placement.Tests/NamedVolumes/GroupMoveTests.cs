using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Changes;

namespace Crux.Placement.Tests.NamedVolumes;

/// <summary><see cref="SharingFlock"/> checks at every step that no user finds a volume without one of its rows.</summary>
public sealed class GroupMoveTests
{
    private static readonly string[] Faults =
    [
        "source dies",
        "target dies",
        "target is cut off",
        "leader dies",
        "disk fills",
        "store is down",
        "cancel the first",
        "cancel the last",
    ];

    public static TheoryData<string> AllFaults => [.. Faults];

    [Theory]
    [InlineData("shop.0")]
    [InlineData("worker1.1")]
    public void A_named_volume_moves_with_all_its_users_and_their_own_volumes(string owner)
    {
        var world = new SharingFlock();
        var (from, database) = (world.NodeOf("app1"), world.Flock.Pids("db1"));

        world.Move(owner);

        Assert.Equal("Done", world.Finish());
        Assert.Equal(["shop.0", "worker1.0", "worker1.1"], world.Flock.Proctor.Intent.Moves.Keys);
        Assert.NotEqual(from, Settle(world));
        Assert.Equal(database, world.Flock.Pids("db1"));
        Assert.Single(world.Flock.Proctor.Intent.Jobs["migrate1"].Runs);
    }

    [Theory]
    [InlineData("rule", "n3 can't take it: migrate1: where")]
    [InlineData("program", "n3 can't take it: nginx1: refused by the node: No such program")]
    public void A_node_that_cannot_take_one_user_is_refused_before_anything_stops(string cause, string problem)
    {
        var rule = cause == "rule" ? "where name != \"n3\"" : "prefer name == \"n1\"";
        var world = new SharingFlock(SharingFlock.Shop.Replace("once migrate1", $"once migrate1 {rule}"));
        var pids = world.Flock.Pids("app1");
        world.Nodes[2].Lacks.Add("/nginx");

        world.Move("shop.0", "n3");

        Assert.StartsWith($"Undone {problem}", world.Finish());
        Assert.Equal(pids, world.Flock.Pids("app1"));
    }

    [Fact]
    public void The_users_keep_serving_while_a_job_has_the_volume()
    {
        var world = new SharingFlock(
            SharingFlock.Shop + "\nonce report1 { exec \"/report\"\n mount uploads\n deadline 5m }"
        );
        var pids = world.Flock.Pids("app1");

        world.Move("shop.0");
        world.Flock.Run(100);

        Assert.Equal(pids, world.Flock.Pids("app1"));
        Assert.Equal("the job report1 to end", world.States.First(it => it.Id == "shop.0.uploads").Move.WaitsFor);
        Assert.Equal("Done", world.Finish());
    }

    [Fact]
    public void The_users_keep_serving_while_a_one_off_command_has_the_volume_and_none_begins_once_they_have_stopped()
    {
        var world = new SharingFlock();
        var (home, pids) = (world.NodeOf("app1"), world.Flock.Pids("app1"));
        home.Disk.OneOffOwners.Add("shop.0");

        world.Move("shop.0");
        world.Flock.Run(200);
        Assert.Equal(pids, world.Flock.Pids("app1"));
        Assert.Equal(
            $"a one-off command on {home.Name} to end",
            world.States.First(it => it.Id == "shop.0.uploads").Move.WaitsFor
        );

        home.Disk.OneOffOwners.Clear();
        world.Flock.RunUntil(() => world.Flock.Where("app1") == "");
        var choice = new OneOffChoice(world.Flock.Proctor.Snapshot.Situation, index: null, node: "");
        Assert.Contains("are switching to", Assert.Throws<RefusalException>(() => choice.Choose("app1")).Message);
        Assert.Equal("Done", world.Finish());
    }

    [Fact]
    public void A_drain_leaves_the_users_running_and_a_move_that_is_undone_starts_them_there_again()
    {
        var world = new SharingFlock();
        var (home, pids) = (world.NodeOf("app1"), world.Flock.Pids("app1"));
        world.Flock.Write(IntentKeys.Drains + home.Id, []);
        world.Flock.Run(30);
        Assert.Equal(pids, world.Flock.Pids("app1"));

        world.Move("shop.0");
        world.Flock.RunUntil(() => world.Flock.Where("app1") == "");
        world.Cancel("shop.0");

        Assert.Equal("Undone Cancelled.", world.Finish());
        Assert.Equal(home, Settle(world));
    }

    [Theory]
    [MemberData(nameof(AllFaults))]
    public void All_folders_switch_or_none_does_whichever_step_a_fault_hits(string fault)
    {
        var isLong = Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1";
        var ends = new HashSet<string>();
        for (var step = isLong ? 0 : 3 + (fault.Length % 5); step < 24; step += isLong ? 1 : 5)
        {
            var world = new SharingFlock();
            var source = world.NodeOf("app1");
            var target = world.Nodes.Except([source, world.NodeOf("db1")]).Single();
            world.Move("shop.0", target.Name);
            world.Flock.Run(step * 0.5);
            Cause(fault, world, source, target);
            world.Flock.Run(step % 4 < 2 ? 2 : 70);
            Mend(world);
            var end = world.Finish();
            ends.Add(end);
            Assert.Equal(end == "Done" ? target : source, Settle(world));
        }
        Assert.Contains("Done", ends);
    }

    [Fact]
    public void Random_moves_updates_and_faults_lose_no_row_and_leave_every_user_serving()
    {
        for (var seed = 0; seed < (Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? 200 : 2); seed++)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
            var random = new Random(seed);
            var world = new SharingFlock(nodes: 4);
            for (var round = 0; round < 40; round++)
            {
                var node = world.Nodes[random.Next(4)];
                world.Move(random.Next(4) == 0 ? "db1.0" : "shop.0", random.Next(2) == 0 ? "" : node.Name);
                world.Flock.Run(random.Next(24) * 0.5);
                if (random.Next(6) == 0)
                    world.Flock.Apply(
                        SharingFlock.Shop.Replace(random.Next(2) == 0 ? "/app" : "/worker", $"/v{round}")
                    );
                else if (random.Next(2) == 0)
                    Cause(Faults[random.Next(Faults.Length)], world, node, node);
                world.Flock.Run(random.Next(random.Next(8) == 0 ? 160 : 8) * 0.5);
                if (random.Next(3) > 0)
                    Mend(world);
            }
            Mend(world);
            world.Finish();
            Settle(world);
            Assert.Equal((1, 1), (world.Peaks["db1"], world.Peaks["app1"]));
        }
    }

    private static void Cause(string fault, SharingFlock world, SimulatedNode source, SimulatedNode target)
    {
        switch (fault)
        {
            case "source dies" or "target dies":
                (fault == "source dies" ? source : target).PowerOff();
                world.Flock.Run(0.5);
                break;
            case "target is cut off":
                target.IsConnected = false;
                break;
            case "leader dies":
                world.Flock.ReplaceProctor();
                break;
            case "disk fills":
                target.Disk.IsFull = true;
                break;
            case "store is down":
                world.Flock.IsStoreUp = false;
                break;
            default:
                world.Cancel(fault == "cancel the first" ? "shop.0" : "worker1.1");
                break;
        }
    }

    private static void Mend(SharingFlock world)
    {
        world.Flock.IsStoreUp = true;
        foreach (var node in world.Nodes)
        {
            node.PowerOn();
            node.IsConnected = true;
            node.Disk.IsFull = false;
        }
    }

    // Returns the one node on which all users serve, once exactly one copy of each folder is open.
    private static SimulatedNode Settle(SharingFlock world)
    {
        var flock = world.Flock;
        flock.RunUntil(() =>
            (flock.Serving("app1"), flock.Serving("worker1"), flock.Serving("nginx1"), flock.Serving("db1"))
                == (1, 2, 1, 1)
            && world.Nodes.TrueForAll(node => node.Disk.IncomingCount == 0)
            && !world.IsMoving
        );
        Assert.Equal(4, world.Nodes.Sum(node => node.Disk.Rows.Keys.Except(node.Disk.Seals.Keys).Count()));
        return Assert.Single(((string[])["app1", "worker1", "nginx1"]).Select(world.NodeOf).Distinct());
    }
}
