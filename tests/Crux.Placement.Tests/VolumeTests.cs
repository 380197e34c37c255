using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

public sealed class VolumeTests
{
    private const string List = "run web1 x2 { volume data }";

    private readonly SimulatedFlock _flock = new(3);

    private string Volumes =>
        string.Join(
            ", ",
            StateView
                .Of(_flock.Proctor.Snapshot, new() { IncludeVolumes = true })
                .Volumes.Select(it => $"{it.Id} {it.Node} {it.State}")
                .Order()
        );

    [Fact]
    public void Updates_reverts_restarts_and_a_deleted_list_keep_each_volume_on_its_node_with_one_process()
    {
        _flock.Invariant = () => Assert.Distinct(_flock.Running("web1").Select(it => it.Status.Index));
        Start();
        _flock.Nodes[0].IgnoresStop = true;
        _flock.Update(2);
        _flock.Run(8);
        _flock.Nodes[0].IgnoresStop = false;
        _flock.RunUntil("done");
        _flock.Update(3, "crash");
        _flock.RunUntil("reverted");
        _flock.Write(IntentKeys.Restarts + "web1", []);
        _flock.Run(20);
        Assert.Equal(("22", "web1.0.data n1 in-use, web1.1.data n2 in-use"), (_flock.Versions, Volumes));

        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.Run(10);
        Assert.Equal("web1.0.data n1 unused, web1.1.data n2 unused", Volumes);
        _flock.Apply("run web1 x2 prefer name == \"n3\" { volume data }");
        _flock.Write(IntentKeys.Rebalance, []);
        _flock.Run(20);
        Assert.Equal("n1 n2", _flock.Where("web1"));
    }

    [Fact]
    public void Neither_a_drain_nor_a_lost_node_gives_an_instance_an_empty_volume_until_the_operator_says_so()
    {
        Start();
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, []);
        _flock.Nodes[1].PowerOff();
        _flock.ReplaceProctor();
        _flock.Run(90);
        Assert.Equal("n1", _flock.Where("web1"));
        Assert.Equal(
            "the volume web1.0.data binds it to n1; the volume web1.1.data binds it to n2, which is away",
            _flock.State.Services[0].Rules[^1].Rule
        );

        _flock.Write(IntentKeys.Volumes + "web1.1.data", null);
        _flock.Run(10);
        _flock.Nodes[1].PowerOn();
        _flock.Run(10);
        Assert.Equal(
            ("n1 n3", "web1.0.data n1 in-use, web1.1.data n2 orphaned, web1.1.data n3 in-use"),
            (_flock.Where("web1"), Volumes)
        );
    }

    [Fact]
    public void The_data_of_a_node_that_returns_too_late_is_named_until_it_is_deleted()
    {
        Start();
        _flock.Nodes[1].PowerOff();
        _flock.Run(90);
        _flock.Write(IntentKeys.Volumes + "web1.1.data", null);
        _flock.Run(10);
        Assert.Empty(FindOrphans());

        _flock.Nodes[1].PowerOn();
        _flock.Run(10);
        var orphan = Assert.Single(FindOrphans());
        Assert.Equal(
            "n2 keeps an earlier copy of web1.1.data. It may have writes that the volume on n3 lacks.",
            orphan.Text
        );
        Assert.EndsWith("Then run 'crux volume rm web1.1.data --node n2'.", orphan.Advice);

        _flock.Nodes[1].Volumes.Clear();
        _flock.Run(10);
        Assert.Empty(FindOrphans());

        IEnumerable<Scheduling.Trouble> FindOrphans() =>
            StateView
                .Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true })
                .Troubles.Where(it => it.Kind == "copy-orphaned");
    }

    [Fact]
    public void Nothing_starts_before_its_binding_is_stored_and_a_node_that_refuses_is_not_bound()
    {
        (_flock.IsStoreUp, _flock.Nodes[0].Refusal) = (false, "No such program.");
        _flock.Apply(List);
        _flock.Run(10);
        Assert.Equal(0, _flock.Nodes.Sum(node => node.StartRequests));
        _flock.IsStoreUp = true;
        _flock.Run(20);
        Assert.Equal("web1.0.data n3 in-use, web1.1.data n2 in-use", Volumes);
    }

    [Fact]
    public void A_forgotten_binding_is_restored_and_a_vanished_volume_is_not_replaced()
    {
        Start();
        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.Write(IntentKeys.Volumes + "web1.1.data", null);
        _flock.Nodes[0].Volumes.Clear();
        _flock.Run(10);
        _flock.Apply(List);
        _flock.Run(20);
        Assert.Equal(("n2", "web1.0.data n1 missing, web1.1.data n2 in-use"), (_flock.Where("web1"), Volumes));
        Assert.Contains("crux volume rm web1.0.data", _flock.State.Services[0].WaitsFor, StringComparison.Ordinal);
    }

    private void Start()
    {
        _flock.Apply(List);
        _flock.RunUntil("done");
    }
}
