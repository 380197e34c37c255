using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Placement.Tests;

/// <summary>Only a node whose daemon may be restarting gets a grace.</summary>
public sealed class DeadMachineTests
{
    private readonly SimulatedFlock _flock = new(5) { ProbesMachines = true };

    public DeadMachineTests()
    {
        _flock.Apply("run web1 x10");
        _flock.RunUntil("done");
        _flock.Run(2);
    }

    private Restraint Restraint => _flock.Proctor.Snapshot.Situation.Restraint;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_instances_of_a_machine_that_is_down_run_elsewhere_at_once(bool wasLeader)
    {
        _flock.Nodes[4].PowerOff();
        if (wasLeader)
            _flock.ReplaceProctor();
        _flock.Run(3);

        Assert.Equal(10, _flock.Serving("web1"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_daemon_that_restarts_moves_nothing(bool wasLeader)
    {
        var pids = _flock.Pids("web1");
        _flock.Invariant = () => Assert.Equal(pids, _flock.Pids("web1"));
        _flock.Nodes[4].IsConnected = false;
        if (wasLeader)
            _flock.ReplaceProctor();
        _flock.Run(Graces.Lost.TotalSeconds - 1);
        _flock.Nodes[4].IsConnected = true;
        _flock.Run(30);
    }

    [Fact]
    public void A_new_proctor_acts_as_soon_as_every_node_with_work_has_reported()
    {
        _flock.ReplaceProctor();
        _flock.Run(1);

        Assert.Equal(Restraint.None, Restraint);
    }

    [Fact]
    public void Two_machines_of_five_that_die_together_still_cause_a_hold()
    {
        _flock.Nodes[3..].ForEach(node => node.PowerOff());
        _flock.Run(5);

        Assert.Equal((Restraint.NodesMissing, 6), (Restraint, _flock.Serving("web1")));
    }
}
