using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Volumes;

namespace Crux.Placement.Tests.Moves;

/// <summary><see cref="MovingFlock"/> checks at every step that no row is lost, and that no two processes have one index.</summary>
public sealed class MoveFaultTests
{
    /// <summary>More than an undisturbed move takes.</summary>
    private const int Steps = 20;

    private static readonly string[] Faults =
    [
        "source dies",
        "target dies",
        "source is cut off",
        "target is cut off",
        "leader dies",
        "disk fills",
        "store is down",
        "stale share",
        "cancel",
    ];

    public static TheoryData<string> AllFaults => [.. Faults];

    [Theory]
    [MemberData(nameof(AllFaults))]
    public void A_move_resumes_or_is_undone_whichever_step_a_fault_hits(string fault)
    {
        for (var run = 0; run < 2 * Steps; run++)
        {
            var world = new MovingFlock();
            world.Request("n3");
            world.Flock.Run(run / 2 * 0.5);
            Assert.True(run < (2 * Steps) - 1 || world.MoveOf()!.Phase == MovePhase.Done);
            Cause(fault, world, world.Nodes[0], world.Nodes[2], index: 0);
            // Within a node's grace, and beyond it.
            world.Flock.Run(run % 2 == 0 ? 2 : 70);
            Mend(world);
            Assert.Equal(world.Finish() == "Done" ? "n3" : "n1", Settle(world, count: 1));
        }
    }

    [Fact]
    public void Random_moves_restarts_and_faults_lose_no_row_and_leave_every_instance_serving()
    {
        var done = 0;
        for (var seed = 0; seed < (Environment.GetEnvironmentVariable("CRUX_TEST_LONG") == "1" ? 400 : 25); seed++)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");
            var random = new Random(seed);
            var world = new MovingFlock("run web1 x2 { volume data\n volume logs }");
            for (var round = 0; round < 60; round++)
            {
                var (index, node) = (random.Next(2), world.Nodes[random.Next(4)]);
                done += world.MoveOf(index)?.Phase == MovePhase.Done ? 1 : 0;
                world.Request(random.Next(3) == 0 ? "" : world.Nodes[random.Next(4)].Name, index);
                world.Flock.Run(random.Next(16) * 0.5);
                if (random.Next(8) == 0)
                    world.Flock.Write(IntentKeys.Restarts + "web1", []);
                else if (random.Next(2) == 0)
                    Cause(Faults[random.Next(Faults.Length)], world, node, node, index);
                world.Flock.Run(random.Next(random.Next(8) == 0 ? 160 : 8) * 0.5);
                if (random.Next(3) > 0)
                    Mend(world);
            }
            Mend(world);
            world.Finish();
            Settle(world, count: 2);
        }
        Assert.InRange(done, 50, int.MaxValue);
    }

    private static void Cause(string fault, MovingFlock world, SimulatedNode source, SimulatedNode target, int index)
    {
        var node = fault.StartsWith("target", StringComparison.Ordinal) ? target : source;
        switch (fault)
        {
            case "source dies" or "target dies":
                PowerOff(world, node);
                break;
            case "source is cut off" or "target is cut off":
                node.IsConnected = false;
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
            case "stale share":
                // Its disk takes no further share, and then it boots with the one that it has.
                var stored = node.Dean.Share;
                world.Flock.Run(3);
                node.Dean.Share = stored;
                PowerOff(world, node);
                node.IsConnected = false;
                node.PowerOn();
                break;
            default:
                world.Cancel(index);
                break;
        }
    }

    // For at least a step, which ends its stream to proctor.
    private static void PowerOff(MovingFlock world, SimulatedNode node)
    {
        node.PowerOff();
        world.Flock.Run(0.5);
    }

    private static void Mend(MovingFlock world)
    {
        world.Flock.IsStoreUp = true;
        foreach (var node in world.Nodes)
        {
            node.PowerOn();
            node.IsConnected = true;
            node.Disk.IsFull = false;
        }
    }

    // Returns where the instances serve, once exactly one copy of each is open and no incoming one is left.
    private static string Settle(MovingFlock world, int count)
    {
        world.Flock.RunUntil(() =>
            world.Flock.Serving("web1") == count
            && world.Nodes.TrueForAll(node => node.Disk.IncomingCount == 0)
            && !world.Flock.Proctor.Intent.Moves.Values.Any(move => move.IsUnderWay())
        );
        Assert.Equal(count, world.Nodes.Sum(node => node.Disk.Rows.Keys.Except(node.Disk.Seals.Keys).Count()));
        return world.Flock.Where("web1");
    }
}
