using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;
using Crux.Scheduling.Volumes;

namespace Crux.Placement.Tests;

public sealed class MountTests
{
    private const string Data = "mount \"/srv/data\" at \"/data\"";

    private readonly SimulatedFlock _flock = SimulatedContainers.NewFlock(3);

    private string MountId => Assert.Single(_flock.Proctor.Intent.Mounts.Keys);

    private IEnumerable<InstanceStatus> Writers =>
        _flock.Nodes.SelectMany(node => node.Running).Where(it => it.WrittenPaths.Count > 0);

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void A_new_service_and_its_reader_start_on_the_node_that_has_the_files(int index)
    {
        _flock.Nodes[index].FilledPaths.Add("/srv/data");

        _flock.RunContainers($"{Database(1)}\nrun reader1 {{\nimage\n{Data} read-only\n}}");

        Assert.Equal($"n{index + 1}", _flock.Where("web1"));
        Assert.Equal($"n{index + 1}", _flock.Where("reader1"));
        Assert.All(_flock.Nodes, node => Assert.Empty(node.Dean.Duties.Survey));
    }

    [Fact]
    public void A_path_is_new_to_a_service_at_its_first_start_and_after_a_deletion_but_not_in_an_update_or_if_it_is_shared()
    {
        List<string> starts = [];
        foreach (var node in _flock.Nodes)
            node.Starting += spec => starts.Add(string.Join(',', spec.NewPaths));

        _flock.RunContainers(Database(1));
        _flock.RunContainers(Database(2));
        _flock.RunUntil("done");
        _flock.RunContainers($"run other1 {{\nimage\nmount \"/srv/other\" at \"/data\" shared\n}}");
        _flock.RunContainers(Database(2));

        Assert.Equal(["/srv/data", "", "", "/srv/data"], starts);
    }

    [Fact]
    public void A_renamed_service_leaves_no_binding_of_its_old_name()
    {
        _flock.RunContainers(Database(1));

        _flock.RunContainers(Database(1).Replace("web1", "store1"));

        Assert.StartsWith("store1.0.", MountId);
    }

    [Fact]
    public void An_update_a_revert_and_a_restart_never_give_a_mount_two_writers()
    {
        DemandOneWriter();
        _flock.RunContainers(Database(1));
        var first = Assert.Single(_flock.Pids("web1"));

        _flock.Nodes[0].IgnoresStop = true;
        _flock.RunContainers(Database(2));
        Assert.Equal([first], _flock.Pids("web1"));
        _flock.Nodes[0].IgnoresStop = false;
        _flock.RunUntil("done");
        _flock.RunContainers(Database(3, "image\nexec \"/crash\""));
        _flock.RunUntil("reverted");
        _flock.Write(IntentKeys.Restarts + "web1", []);
        _flock.Run(20);

        Assert.Equal("n1", _flock.Where("web1"));
        Assert.DoesNotContain(first, _flock.Pids("web1"));
    }

    [Fact]
    public void Neither_a_crash_a_drain_a_rebalance_a_lost_node_nor_a_deleted_list_takes_a_service_from_its_data()
    {
        _flock.Invariant = () => Assert.Contains(_flock.Where("web1"), (string[])["", "n1"]);
        _flock.RunContainers(Database(1));

        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Run(120);
        _flock.Nodes[0].Crashes.Clear();
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, []);
        _flock.Run(30);
        Assert.Equal("n1", _flock.Where("web1"));
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, null);
        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.Run(10);
        _flock.RunContainers($"run web1 prefer name == \"n3\" {{ {Data} }}");
        _flock.Write(IntentKeys.Rebalance, []);
        _flock.Run(20);
        Assert.Equal("n1", _flock.Where("web1"));

        _flock.Nodes[0].PowerOff();
        _flock.ReplaceProctor();
        _flock.Run(600);
        Assert.Equal($"the mount {MountId} binds it to n1, which is away", _flock.State.Services[0].Rules[^1].Rule);

        _flock.Nodes.Add(new SimulatedNode(4) { Name = "n1" });
        _flock.Run(90);
        Assert.Contains("binds it to an earlier node called n1", _flock.State.Services[0].Rules[^1].Rule);
    }

    [Fact]
    public void An_operator_can_give_up_the_mount_of_a_lost_node()
    {
        _flock.RunContainers(Database(1));
        _flock.Nodes[0].PowerOff();
        _flock.Run(60);
        var shown = Assert.Single(StateView.Of(_flock.Proctor.Snapshot, new() { IncludeVolumes = true }).Volumes);
        Assert.Equal(
            (MountId, "n1", VolumeStates.Unknown, "/srv/data", ""),
            (shown.Id, shown.Node, shown.State, shown.Mount, shown.Path)
        );

        _flock.Write(IntentKeys.Mounts + MountId, null);
        _flock.Run(20);
        _flock.Nodes[0].PowerOn();
        _flock.Run(20);

        Assert.Equal("n2", _flock.Where("web1"));
    }

    [Fact]
    public void A_renamed_service_finds_the_data_and_waits_for_the_old_one_to_exit()
    {
        DemandOneWriter();
        _flock.RunContainers($"run web1 where name == \"n2\" {{ {Data} }}");

        _flock.Nodes[1].IgnoresStop = true;
        _flock.RunContainers($"run db1 {{ {Data} }}");
        Assert.Empty(_flock.Pids("db1"));
        _flock.Nodes[1].IgnoresStop = false;
        _flock.Run(10);

        Assert.Equal("n2", _flock.Where("db1"));
    }

    [Fact]
    public void Replicas_readers_and_jobs_that_share_a_path_run_on_one_node()
    {
        _flock.RunContainers(
            $$"""
            run proxy1 x2 { mount "/srv/data/static" read-only }
            run web1 x12 after proxy1 { {{Data}} }
            run worker1 { {{Data}} }
            once job1 after web1 { {{Data}} }
            """
        );

        var nodes = _flock.Nodes.Where(node => node.Running.Any()).ToList();
        Assert.Equal(16, Assert.Single(nodes).Running.Count());
    }

    [Fact]
    public void Statements_that_name_their_nodes_each_have_their_own_path()
    {
        _flock.RunContainers(
            $$"""
            run web1 x3 apart node { {{Data}} }
            run a1 where name == "n2" { mount "/srv/own" }
            run b1 where name == "n3" { mount "/srv/own" }
            run agent1 on all { mount "/srv/logs" }
            """
        );

        Assert.Equal(
            ["n1 n2 n3", "n2", "n3", "n1 n2 n3"],
            ((string[])["web1", "a1", "b1", "agent1"]).Select(_flock.Where)
        );
    }

    [Fact]
    public void A_shared_mount_spreads_overlaps_and_moves_and_the_word_restarts_nothing()
    {
        _flock.RunContainers($"run web1 {{ {Data} }}");
        var pids = _flock.Pids("web1");
        _flock.RunContainers($"run web1 x2 {{ {Data} shared }}");
        Assert.Equal("n1 n2", _flock.Where("web1"));
        Assert.Contains(pids[0], _flock.Pids("web1"));

        _flock.Invariant = () => Assert.True(_flock.Serving("web1") >= 2);
        _flock.RunContainers($"run web1 x2 {{\n{Data} shared\nenv A = 1\n}}");
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, []);
        _flock.Run(30);

        Assert.Equal("n2 n3", _flock.Where("web1"));
    }

    [Fact]
    public void A_node_that_lacks_the_path_is_not_bound_and_nothing_starts_before_the_binding_is_stored()
    {
        _flock.IsStoreUp = false;
        _flock.Nodes[0].Refusal = "/srv/data does not exist.";
        _flock.RunContainers(Database(1));
        Assert.Equal(0, _flock.Nodes.Sum(node => node.StartRequests));

        _flock.IsStoreUp = true;
        _flock.Run(20);

        Assert.Equal("n2", _flock.Where("web1"));
        Assert.Equal("n2", _flock.Proctor.Intent.Mounts[MountId].Node);
    }

    [Fact]
    public void An_instance_that_runs_without_a_binding_gets_one_and_keeps_running()
    {
        _flock.RunContainers($"run web1 where name != \"n1\" {{ {Data} }}");
        var pids = _flock.Pids("web1");

        _flock.Write(IntentKeys.Mounts + MountId, null);
        _flock.ReplaceProctor();
        _flock.Run(40);

        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal(
            ("n2", true),
            (_flock.Proctor.Intent.Mounts[MountId].Node, _flock.Proctor.Intent.Mounts[MountId].Created)
        );
    }

    [Fact]
    public void The_mount_of_a_sidecar_has_one_writer_and_binds_its_main_service()
    {
        DemandOneWriter();
        _flock.Nodes[0].FilledPaths.Add("/srv/data");
        _flock.RunContainers($"run web1 {{ env A = 1 }}\nrun side1 beside web1 {{ {Data} }}");

        _flock.RunContainers($"run web1 {{ env A = 2 }}\nrun side1 beside web1 {{ {Data} }}");
        _flock.RunUntil("done");
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, []);
        _flock.Run(30);

        Assert.Equal(("n1", "n1"), (_flock.Where("web1"), _flock.Where("side1")));
    }

    [Fact]
    public void Stop_first_waits_for_the_exit_on_the_same_node_and_on_another()
    {
        _flock.Invariant = () => Assert.True(_flock.Pids("web1").Count <= 1);
        _flock.RunContainers("run web1 {\nstop-first\nenv A = 1\n}");
        _flock.RunContainers("run web1 {\nstop-first\nenv A = 2\n}");
        _flock.RunUntil("done");

        _flock.Nodes[0].IgnoresStop = true;
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, []);
        _flock.Run(20);
        _flock.Nodes[0].IgnoresStop = false;
        _flock.Run(10);

        Assert.Equal("n2", _flock.Where("web1"));
    }

    [Fact]
    public void The_volumes_of_an_instance_with_a_writable_mount_do_not_move()
    {
        _flock.RunContainers(Database(1, "volume logs"));

        Assert.Empty(MoveRequests.Try(_flock.Proctor.Catalog, "web1.0", "n2", 0, out var problem));
        Assert.Contains("also writes to /srv/data of n1", problem, StringComparison.Ordinal);
    }

    private static string Database(int version, string more = "") =>
        $"run web1 {{\n{Data}\nenv VERSION = {version}\n{more}\n}}";

    private void DemandOneWriter() =>
        _flock.Invariant = () => Assert.True(Writers.Count() <= 1, "Two processes have the mount.");
}
