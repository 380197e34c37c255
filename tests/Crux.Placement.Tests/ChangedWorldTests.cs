using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

/// <summary>What happens to the nodes stops nothing that has nowhere to go, and nothing stops that could not start again.</summary>
public sealed class ChangedWorldTests
{
    private const string Ledger = "run web1 {\nexec \"/ledger\"\nexclusive\n}";

    private SimulatedFlock _flock = new(3);

    private IEnumerable<string> OutOfPlace =>
        _flock.State.Instances.Where(it => it.OutOfPlace.Length > 0).Select(it => $"{it.Node}: {it.OutOfPlace}");

    [Fact]
    public void A_lost_node_that_shrinks_a_percentage_stops_no_instance_with_a_volume()
    {
        Start("run web1 x100% apart node { volume data }");
        var pids = _flock.Pids("web1").Skip(1);
        _flock.Nodes[0].PowerOff();
        _flock.Run(120);
        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal(["n3: the count is 2 with today's nodes"], OutOfPlace);

        _flock.Nodes[0].PowerOn();
        _flock.Run(10);
        Assert.Equal((3, 0), (_flock.Serving("web1"), OutOfPlace.Count()));
    }

    [Fact]
    public void The_instances_of_a_percentage_keep_their_indexes_when_a_node_is_lost()
    {
        Start("run web1 x100% apart node");
        var pids = _flock.Pids("web1").Skip(1);
        _flock.Nodes[0].PowerOff();
        _flock.Run(120);

        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal((2, 2, 0), (_flock.State.Services[0].Wanted, _flock.State.Services[0].Ready, OutOfPlace.Count()));
    }

    [Theory]
    [InlineData("x3 where label(arch)", "where label(arch)")]
    [InlineData("x100% where label(arch)", "where label(arch)")]
    [InlineData("on label(arch)", "on label(arch)")]
    [InlineData("x3 { memory 512MiB }", "not enough free memory")]
    public void Instances_stay_while_all_nodes_lack_an_attribute_or_memory_even_under_a_new_leader(
        string statement,
        string rule
    )
    {
        Start($"run web1 {statement}");
        var pids = _flock.Pids("web1");
        _flock.Invariant = () => Assert.Equal(pids, _flock.Pids("web1"));
        foreach (var node in _flock.Nodes)
        {
            node.Attributes.Clear();
            node.MemoryBytes = 256 << 20;
        }
        _flock.Run(30);
        _flock.ReplaceProctor();
        _flock.Apply($"run web1 {statement}\nrun other1 {{ exec \"/other\" }}");
        _flock.Run(30);
        Assert.Equal(_flock.Nodes.Select(node => $"{node.Name}: {rule}"), OutOfPlace);

        _flock.Invariant = () => { };
        _flock.Apply($"run web1 {statement}\nrun other1 {{ exec \"/other\" }}", allowsStop: true);
        _flock.Run(10);
        Assert.Empty(_flock.Running("web1"));
    }

    [Fact]
    public void An_exclusive_instance_is_not_interrupted_for_an_attribute_that_flickers()
    {
        Start(Ledger.Replace("web1", "web1 where label(arch)"));
        var pids = _flock.Pids("web1");
        _flock.Nodes[0].Attributes.Clear();
        _flock.Run(60);

        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal(["n1: where label(arch)"], OutOfPlace);
    }

    [Fact]
    public void What_runs_on_the_nodes_of_a_service_stays_while_that_services_list_can_not_be_read()
    {
        _flock.Apply("run db1 x2 { exec \"/db\" }", name: "data");
        Start("run web1 on nodes(db1)");
        var pids = _flock.Pids("web1");
        _flock.Apply("run db1 x2 with words of a later version", name: "data", withTable: false);
        _flock.Run(30);
        _flock.ReplaceProctor();
        _flock.Run(30);

        Assert.Equal((2, 2), (_flock.Pids("web1").Intersect(pids).Count(), _flock.Serving("db1")));
    }

    [Theory]
    [InlineData("exclusive", "restart", "signer", "a valid signature")]
    [InlineData("exclusive", "drain", "signer", "a valid signature")]
    [InlineData("volume data", "restart", "signer", "a valid signature")]
    [InlineData("volume data", "restart", "disk", "The disk is full.")]
    [InlineData("exclusive", "drain", "disk", "The disk is full.")]
    [InlineData("exclusive\nexec \"/ledger\"", "drain", "program", "No such program.")]
    [InlineData("port http = 80", "restart", "files", "to fetch its files")]
    [InlineData("exclusive", "drain", "files", "to fetch its files")]
    public void A_restart_or_a_drain_stops_nothing_that_could_not_start_again(
        string setting,
        string command,
        string lack,
        string told
    )
    {
        Start($"run web1 {{\n{setting}\n}}");
        var pids = _flock.Pids("web1");
        Lack(lack);
        _flock.Invariant = () => Assert.Equal(pids, _flock.Pids("web1"));

        _flock.Write(command == "drain" ? IntentKeys.Drains + _flock.Nodes[0].Id : IntentKeys.Restarts + "web1", []);
        _flock.Run(60);
        _flock.RunUntil(() => $"{_flock.State.Services[0]}".Contains(told, StringComparison.Ordinal));
        if (lack == "signer")
            return;

        Lack("nothing");
        _flock.Invariant = () => { };
        _flock.RunUntil(() => _flock.Serving("web1") == 1 && !_flock.Pids("web1").SequenceEqual(pids));
    }

    [Fact]
    public void A_drain_passes_over_a_node_that_lacks_the_program()
    {
        Start(Ledger);
        _flock.Nodes[1].Lacks.Add("/ledger");
        _flock.Write(IntentKeys.Drains + _flock.Nodes[0].Id, []);
        _flock.Run(10);

        Assert.Equal(("n3", 0), (_flock.Where("web1"), _flock.Nodes[1].StartRequests));
    }

    [Theory]
    [InlineData("x100%")]
    [InlineData("x100% apart node")]
    [InlineData("on all")]
    public void A_job_that_counts_nodes_does_not_succeed_without_the_index_of_a_lost_node(string placement)
    {
        _flock = new SimulatedFlock(4);
        _flock.Apply($"once job1 {placement} {{ exec \"/quit\" }}");
        _flock.RunUntil(() => _flock.Nodes[3].Dean.Share?.Stored.Assignments.Count > 0);
        _flock.Nodes[3].PowerOff();
        _flock.Run(120);
        var record = _flock.Proctor.Intent.Jobs["job1"];
        Assert.Equal((false, 3), (record.Succeeded, record.Done.Count));

        Assert.Contains("crux node forget n4", _flock.State.Services[0].WaitsFor);
        _flock.Write(IntentKeys.Nodes + _flock.Nodes[3].Id, null);
        _flock.RunUntil(() => _flock.Proctor.Intent.Jobs["job1"].Succeeded);
    }

    [Fact]
    public void A_cut_off_node_is_known_to_run_a_deleted_list_even_by_the_next_leader()
    {
        _flock.Apply("run db1 where name == \"n1\" { exec \"/db\" }", name: "data");
        Start("run web1 x3");
        _flock.Nodes[2].IsConnected = false;
        _flock.Run(20);
        _flock.Write(IntentKeys.Lists + "shop", null);
        _flock.ReplaceProctor();
        _flock.Run(40);

        Assert.Equal("n3", _flock.Where("web1"));
        Assert.Equal((true, false), (MayRun("shop"), MayRun("data")));

        bool MayRun(string list) =>
            StateView
                .Of(_flock.Proctor.Snapshot, new() { List = list, IncludeAbsent = true })
                .Absent.Single()
                .MayRunList;
    }

    private void Lack(string what)
    {
        if (what == "signer")
            _flock.RemoveOperator();
        foreach (var node in _flock.Nodes)
        {
            node.DiskProblem = what == "disk" ? "The disk is full." : null;
            node.IsFetchStuck = what == "files";
            _ = what == "program" ? node.Lacks.Add("/ledger") : node.Lacks.Remove("/ledger");
        }
    }

    private void Start(string list)
    {
        _flock.Apply(list);
        _flock.RunUntil("done");
    }
}
