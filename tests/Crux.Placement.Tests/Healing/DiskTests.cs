using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Healing;

/// <summary>Free disk as an input of placement.</summary>
public sealed class DiskTests
{
    private readonly SimulatedFlock _flock = new(2);

    private IEnumerable<string> Troubles =>
        StateView.Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true }).Troubles.Select(it => it.Text);

    [Theory]
    [InlineData(11, "", "n1 n1 n2 n2")]
    [InlineData(9, "", "n2 n2 n2 n2")]
    [InlineData(9, "apart node", "n1 n2")]
    [InlineData(0.5, "apart node", "n2")]
    public void A_low_disk_is_the_last_resort_and_a_full_one_gets_nothing(
        double freePercent,
        string rules,
        string nodes
    )
    {
        _flock.Run(2);
        _flock.Nodes[0].FreeDiskPercent = freePercent;
        _flock.Apply($"run web1 x4 {rules}");
        _flock.Run(10);

        Assert.Equal(nodes, _flock.Where("web1"));
    }

    [Fact]
    public void What_runs_on_a_disk_that_fills_stays_and_the_node_is_named()
    {
        _flock.Apply("run web1 x2 apart node { disk 10GiB }");
        _flock.RunUntil("done");
        var pids = _flock.Pids("web1");

        _flock.Nodes[0].FreeDiskPercent = 0;
        _flock.Run(120);
        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal(["The disk of n1 is 100% full, so it gets no new instance."], Troubles);
    }

    [Fact]
    public void Reservations_add_up_and_need_the_space_to_be_free()
    {
        _flock.Nodes[1].FreeDiskPercent = 30;
        _flock.Apply("run web1 x4 { disk 40GiB }");
        _flock.Run(10);
        Assert.Equal("n1 n1", _flock.Where("web1"));
        Assert.Equal(["web1 has 2 of 4 serving: no node can take 2 (not enough free disk)."], Troubles);

        _flock.Nodes[1].FreeDiskPercent = 85;
        _flock.Run(10);
        Assert.Equal("n1 n1 n2 n2", _flock.Where("web1"));
        Assert.Empty(Troubles);
    }

    [Fact]
    public void Free_space_that_changes_no_plan_has_nothing_planned_again()
    {
        _flock.Apply("run web1 x2");
        _flock.RunUntil("done");
        _flock.Run(5);
        var work = _flock.Proctor.Work;

        _flock.Nodes[0].FreeDiskPercent = 40;
        _flock.Run(5);
        Assert.Equal(work, _flock.Proctor.Work);
    }
}
