using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Holds;
using Crux.Scheduling.Nodes;

namespace Crux.Placement.Tests;

/// <summary>The hold for missing nodes.</summary>
public sealed class HoldTests
{
    private readonly SimulatedFlock _flock = new(5);

    public HoldTests()
    {
        _flock.Apply("run web1 x10");
        _flock.RunUntil("done");
        _flock.Run(2);
    }

    private string Spread =>
        string.Join(' ', _flock.Nodes.Select(node => _flock.Running("web1").Count(it => it.Node == node)));

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void After_a_power_cut_the_instances_of_late_nodes_are_where_they_were(int late)
    {
        var ids = Ids();
        CutPower(late);
        _flock.Run(25);
        Assert.Equal(HoldCause.PowerCut, _flock.State.Hold.Cause);
        Assert.Contains("n5", Assert.Single(_flock.Proctor.Snapshot.Warnings));

        // The next leader goes on with it, and so does the return of only some.
        _flock.ReplaceProctor();
        _flock.Run(20);
        _flock.Nodes[3].PowerOn();
        _flock.Run(20);
        _flock.Nodes[4].PowerOn();
        _flock.Run(10);
        Assert.Equal(ids, Ids());
        Assert.Equal((null, null), (_flock.State.Hold, _flock.Proctor.Intent.NodeHold));
    }

    [Fact]
    public void A_hold_ends_by_itself_and_the_next_leader_does_not_wait_for_the_same_nodes_again()
    {
        CutPower(late: 2);
        _flock.Run(NodeHold.QuietLimit.TotalSeconds);
        Assert.Equal("2 2 2 0 0", Spread);
        _flock.Run(20);
        Assert.Equal(10, _flock.Serving("web1"));

        _flock.ReplaceProctor();
        _flock.Invariant = () => Assert.Null(_flock.State.Hold);
        _flock.Run(30);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_operator_ends_it_by_a_release_or_by_forgetting_the_nodes(bool releases)
    {
        Cut(3, 4);
        _flock.Run(30);
        Assert.Equal(
            (HoldCause.ManyMissing, 4),
            (_flock.State.Hold.Cause, _flock.Preview(new() { Release = true }).Services.Single().Totals["start"])
        );

        if (releases)
            _flock.ReleaseHold();
        else
            _flock.Nodes[3..].ForEach(node => _flock.Write(IntentKeys.Nodes + node.Id, null));
        _flock.Run(5);
        Assert.Equal(
            (14, null, releases ? 2 : 0),
            (_flock.Serving("web1"), _flock.State.Hold, _flock.State.Absent.Count)
        );
    }

    [Fact]
    public void One_dead_node_is_replaced_after_the_grace_and_so_is_a_second_one_some_minutes_later()
    {
        _flock.Invariant = () => Assert.Null(_flock.State.Hold);
        foreach (var node in _flock.Nodes[3..])
        {
            node.PowerOff();
            _flock.Run(Graces.Lost.TotalSeconds + 3);
            Assert.Equal(10, _flock.Serving("web1"));
            _flock.Run(120);
        }
    }

    [Fact]
    public void A_member_that_has_only_lost_its_stream_does_not_count_as_missing()
    {
        _flock.Invariant = () => Assert.Null(_flock.State.Hold);
        _flock.Nodes[4].PowerOff();
        _flock.Run(Graces.Lost.TotalSeconds + 3);

        _flock.Nodes[3].IsConnected = false;
        _flock.Nodes[3].IsStarting = true;
        _flock.Run(2);

        Assert.Equal(10, _flock.Serving("web1"));
    }

    [Fact]
    public void A_service_with_nothing_serving_gets_started_and_goes_back_when_its_node_returns()
    {
        _flock.Apply("run web1 x10\nrun one1 prefer name == \"n5\" { exec \"/one\" }");
        _flock.Run(5);
        CutPower(late: 2);
        _flock.Run(20);
        Assert.Equal(("n1", "2 2 2 0 0"), (_flock.Where("one1"), Spread));

        _flock.Invariant = () => Assert.NotEqual(0, _flock.Serving("one1"));
        _flock.Nodes.ForEach(node => node.PowerOn());
        _flock.Run(10);
        Assert.Equal("n5", _flock.Where("one1"));
    }

    [Fact]
    public void During_a_hold_plain_requests_are_obeyed_and_an_update_waits()
    {
        Cut(3, 4);
        _flock.Run(15);
        _flock.Apply("run web1 x3");
        _flock.Run(5);
        Assert.Equal("1 1 1 2 2", Spread);

        _flock.Update(2);
        _flock.Run(200);
        Assert.DoesNotContain('2', _flock.Versions);
        Assert.Contains("crux hold", _flock.Rollout.WaitsFor);
        _flock.Nodes.ForEach(node => node.IsConnected = true);
        _flock.RunUntil("done");
        Assert.Equal("222", _flock.Versions);
    }

    [Fact]
    public void Drained_nodes_that_are_switched_off_begin_no_hold()
    {
        _flock.Nodes[3..].ForEach(node => _flock.Write(IntentKeys.Drains + node.Id, []));
        _flock.Run(30);
        _flock.Invariant = () => Assert.Null(_flock.State.Hold);
        CutPower(late: 2);
        _flock.Run(60);
    }

    private List<string> Ids() => [.. _flock.Running("web1").Select(it => $"{it.Node.Name} {it.Status.Id}")];

    private void Cut(params int[] nodes) => Array.ForEach(nodes, index => _flock.Nodes[index].IsConnected = false);

    private void CutPower(int late)
    {
        _flock.Nodes.ForEach(node => node.PowerOff());
        _flock.Nodes[..^late].ForEach(node => node.PowerOn());
        _flock.ReplaceProctor();
    }
}
