using Crux.Intent;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary><c>beside</c>, with proctor and the deans in virtual time.</summary>
public sealed class SidecarTests
{
    private readonly SimulatedFlock _flock = new(2);

    public SidecarTests()
    {
        _flock.Apply(List());
        _flock.RunUntil(() => _flock.Serving("ship1") == 3);
        _flock.Run(30);
    }

    [Fact]
    public void Each_instance_has_its_own_sidecar_through_an_update_a_drain_and_a_lost_node()
    {
        AssertPaired(3);
        var stopped = new List<string>();
        _flock.Nodes.ForEach(node => node.Stopping += status => stopped.Add(status.Id));
        // No main instance runs on after its sidecar has been stopped.
        _flock.Invariant = () =>
            Assert.DoesNotContain(_flock.Nodes.SelectMany(node => node.Dean.Statuses), it =>
                stopped.Contains(it.Id) && it.Beside.Length > 0 && !stopped.Contains(it.Beside)
            );

        _flock.Update(2);
        _flock.RunUntil(() => _flock.Versions == "222");
        _flock.Run(30);
        AssertPaired(3);

        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, "n1"u8.ToArray());
        _flock.RunUntil(() => _flock.Where("ship1") == "n2 n2 n2" && _flock.Serving("ship1") == 3);
        AssertPaired(3);

        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, null);
        _flock.Nodes[1].PowerOff();
        _flock.RunUntil(() => _flock.Where("ship1") == "n1 n1 n1");
        AssertPaired(3);
    }

    [Fact]
    public void An_update_of_the_sidecar_leaves_the_main_instances_alone_and_a_bad_one_is_reverted()
    {
        var (main, sidecars) = (_flock.Pids("web1"), _flock.Pids("ship1"));
        _flock.Invariant = () => Assert.Distinct(_flock.Running("ship1").Select(it => it.Status.Beside));

        _flock.Apply(List(program: "/other"));
        _flock.RunUntil(() => _flock.Serving("ship1") == 3 && !_flock.Pids("ship1").Intersect(sidecars).Any());
        _flock.Run(30);
        _flock.Apply(List(program: "/crash"));
        _flock.Run(120);

        AssertPaired(3);
        Assert.Equal(
            ["/other"],
            _flock
                .Nodes.SelectMany(node => node.Programs)
                .Where(it => it.Status.Beside.Length > 0)
                .Select(it => it.Program)
                .Distinct()
        );
        Assert.Equal(main, _flock.Pids("web1"));
    }

    [Fact]
    public void Sidecars_follow_a_changed_count_without_a_flag_and_survive_a_new_proctor()
    {
        Assert.Empty(_flock.Check(List(count: 1)).Stops);
        Assert.Equal(
            2,
            _flock
                .Preview(new() { List = SimulatedFlock.Body(List(count: 5)) })
                .Services.Single(it => it.Name == "ship1")
                .Totals["start"]
        );
        _flock.Apply(List(count: 1));
        _flock.Run(30);
        AssertPaired(1);

        var before = _flock.Pids("ship1");
        _flock.ReplaceProctor();
        _flock.Run(60);
        Assert.Equal(before, _flock.Pids("ship1"));
    }

    [Fact]
    public void A_volume_that_one_list_adds_to_both_is_waited_for()
    {
        _flock.Nodes.ForEach(node =>
            node.Starting += spec =>
                Assert.True(
                    spec.Beside is not { Volumes.Count: > 0 }
                        || node.Dean.Share!.Stored.Assignments.Single(it =>
                            it.Spec.Id == spec.Beside.Id
                        ).Spec.Volumes.Count > 0
                )
        );

        _flock.Apply(
            "run web1 x3 {\n volume logs\n update 1 for 20s\n}\nrun ship1 beside web1 {\n exec \"/reader\"\n volume logs of web1\n}"
        );
        _flock.Run(180);

        AssertPaired(3);
        Assert.Equal(3, _flock.Nodes.SelectMany(node => node.Programs).Count(it => it.Program == "/reader"));
    }

    [Fact]
    public void A_sidecar_that_has_no_room_says_so()
    {
        _flock.Apply(List() + "run big1 beside web1 {\n exec \"/big\"\n memory 2GiB\n}");
        _flock.Run(10);

        var state = _flock.State.Services.Single(it => it.Name == "big1");
        Assert.Contains(state.Rules, rule => rule.Rule.Contains("memory", StringComparison.Ordinal));
        Assert.Empty(_flock.Running("big1"));
    }

    private static string List(int count = 3, string program = "/ship") =>
        $"run web1 x{count}\nrun ship1 beside web1 {{\n exec \"{program}\"\n port stats = 9100\n}}\n";

    private void AssertPaired(int count)
    {
        var main = _flock.Running("web1").Select(it => (it.Status.Id, it.Node.Name, it.Status.Index)).Order().ToList();
        Assert.Equal(count, main.Count);
        Assert.Equal(
            main,
            _flock.Running("ship1").Select(it => (it.Status.Beside, it.Node.Name, it.Status.Index)).Order()
        );
    }
}
