using System.Text;
using Crux.Intent;
using Crux.Machines.Flock.Events;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Healing;

/// <summary>A machine is wiped, and returns under its name with a new id.</summary>
public sealed class NamesakeTests
{
    private readonly SimulatedFlock _flock = new(4);

    private List<Scheduling.Trouble> Troubles =>
        [.. StateView.Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true }).Troubles];

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public void It_ends_the_hold_for_its_namesake_which_no_later_proctor_expects(int secondsOff)
    {
        Start("run web1 x8");
        _flock.Nodes[2].PowerOff();
        _flock.Nodes[3].PowerOff();
        _flock.Run(secondsOff);
        Assert.Equal(secondsOff > 1, _flock.State.Hold is not null);

        Add("n3");
        Add("n4");
        _flock.Run(20);

        Assert.Equal((null, 0, 8), (_flock.State.Hold, _flock.State.Absent.Count, _flock.Serving("web1")));
        Assert.Equal(
            _flock.Nodes.Where(node => node.IsPowered).Select(node => node.Id),
            _flock.Proctor.Intent.Nodes.Keys
        );
    }

    [Theory]
    [InlineData(1)]
    [InlineData(30)]
    public void It_takes_over_a_drain_before_anything_starts_on_it(int secondsOff)
    {
        Start("run web1 on all");
        Drain(_flock.Nodes[3]);
        _flock.Nodes[3].PowerOff();
        _flock.Run(secondsOff);

        var successor = Add("n4");
        _flock.Run(20);

        Assert.Equal((successor.Id, 0), (Assert.Single(_flock.Proctor.Intent.Drains).Key, successor.StartRequests));
        _flock.Write(IntentKeys.Drains + successor.Id, null);
        _flock.Run(10);
        Assert.Equal("n1 n2 n3 n4", _flock.Where("web1"));
    }

    [Fact]
    public void A_second_live_node_of_the_name_replaces_nobody_even_for_the_next_proctor()
    {
        Start("run web1 x4");
        var second = Add("n4");
        second.Name = NameTaken.Suffixed("n4", second.Id);
        Drain(_flock.Nodes[3]);

        _flock.Nodes[3].PowerOff();
        second.Name = "n4";
        _flock.ReplaceProctor();
        _flock.Run(60);

        Assert.Equal(_flock.Nodes[3].Id, Assert.Single(_flock.Proctor.Intent.Drains).Key);
        Assert.Equal("n4", Assert.Single(_flock.State.Absent).Node);
    }

    [Fact]
    public void An_update_no_longer_waits_for_the_namesake()
    {
        Start("run web1 x4");
        _flock.Update(2);
        _flock.Run(1);
        _flock.Nodes[3].PowerOff();
        _flock.RunUntil("unconfirmed");

        Add("n4");

        _flock.RunUntil("done");
    }

    [Theory]
    [InlineData("run web1 x4 { volume data }")]
    [InlineData("run web1 on all { volume data }")]
    public void A_volume_of_the_namesake_is_not_replaced_by_an_empty_one_and_status_says_so(string list)
    {
        Start(list);
        var lost = Assert.Single(_flock.Nodes[3].Volumes);
        _flock.Nodes[3].PowerOff();

        Add("n4");
        _flock.Run(90);

        Assert.DoesNotContain(_flock.Nodes.Where(node => node.IsPowered), node => node.Volumes.Contains(lost));
        Assert.Contains(Troubles, it => it.Kind == "volume-lost" && it.Text.Contains(lost, StringComparison.Ordinal));

        _flock.Write(IntentKeys.Volumes + lost, null);
        _flock.Run(10);
        Assert.Equal((4, 0), (_flock.Serving("web1"), Troubles.Count));
    }

    private void Start(string list)
    {
        _flock.Apply(list);
        _flock.RunUntil("done");
        _flock.Run(2);
    }

    private void Drain(SimulatedNode node)
    {
        _flock.Write(IntentKeys.Drains + node.Id, Encoding.UTF8.GetBytes(node.Name));
        _flock.Run(20);
    }

    private SimulatedNode Add(string name)
    {
        _flock.Nodes.Add(new SimulatedNode(_flock.Nodes.Count + 1) { Name = name });
        return _flock.Nodes[^1];
    }
}
