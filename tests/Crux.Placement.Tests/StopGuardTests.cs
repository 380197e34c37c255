using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Google.Protobuf;

namespace Crux.Placement.Tests;

/// <summary>A change of an operator that would stop instances without a replacement.</summary>
public sealed class StopGuardTests
{
    private const string Block = "{ exec \"/nap\" }";

    private readonly SimulatedFlock _flock = new(4);

    [Theory]
    [InlineData(
        "x4",
        "x4 where rak == \"r1\"",
        4,
        "(where rak == \"r1\"). No node has the attribute 'rak'. Did you mean 'rack'?"
    )]
    [InlineData("x4", "x2 where rack == \"r7\"", 2, "No node has rack 'r7'. The nodes have r0, r1.")]
    [InlineData("x4", "x4 apart rack", 2, "(apart rack)")]
    [InlineData("on all", "on label(arh)", 4, "Did you mean 'arch'?")]
    [InlineData("on all", "on rack == \"r1\"", 2, "nap1.1 on n2, nap1.3 on n4")]
    [InlineData("on all", "on nodes(nap2)", 4, "No list runs 'nap2'. Did you mean 'nap1'?")]
    [InlineData("x100%", "x100% where label(arh)", 4, "(where label(arh))")]
    [InlineData("x4", "x(size(label(arh)))", 4, "the count is 0")]
    public void A_rule_that_leaves_instances_no_node_is_refused_with_its_cause_and_needs_the_flag(
        string before,
        string after,
        int stops,
        string cause
    )
    {
        Apply(before);
        var pids = _flock.Pids("nap1");

        var refusal = StopText.Unchanged(_flock.Check($"run nap1 {after} {Block}").Stops);
        Assert.Contains($"{stops} running instances", refusal);
        Assert.Contains(cause, refusal);

        // Proctor refuses it too, if it was not asked beforehand.
        Apply(after);
        Assert.Equal(pids, _flock.Pids("nap1"));
        Assert.Contains(cause, _flock.State.Services[0].RefusedChange);

        Apply(after, allowsStop: true);
        Assert.Equal(after.StartsWith("x2", StringComparison.Ordinal) ? 0 : 4 - stops, _flock.Running("nap1").Count);
        Assert.Empty(_flock.Proctor.Intent.StopOrders);
    }

    [Theory]
    [InlineData("x4", "x1", 1)]
    [InlineData("x4", "x0", 0)]
    [InlineData("on all", "x1", 1)]
    [InlineData("x100%", "x50%", 2)]
    [InlineData("x100%", "x100% max 3", 3)]
    [InlineData("x(size(all))", "x(size(all) - 1)", 3)]
    [InlineData("x4", "x4 where rack == \"r1\"", 4)]
    [InlineData("on rack == \"r0\"", "on rack == \"r1\"", 2)]
    public void A_lower_count_and_a_move_need_no_flag(string before, string after, int left)
    {
        Apply(before);
        _flock.Invariant = () => Assert.InRange(_flock.Serving("nap1"), left, 5);

        Assert.Empty(_flock.Check($"run nap1 {after} {Block}").Stops);
        Apply(after);
        Assert.Equal((left, left), (_flock.Running("nap1").Count, _flock.State.Services[0].Ready));
        Assert.Empty(_flock.Proctor.Intent.StopOrders);
    }

    [Fact]
    public void Services_that_count_the_nodes_of_another_shrink_with_it()
    {
        const string Others =
            "run side1 on nodes(db1) { exec \"/side\" }\nrun pool1 x(size(nodes(db1))) { exec \"/pool\" }\n";
        _flock.Apply(Others + "run db1 x3 { exec \"/db\" }");
        _flock.Run(10);
        _flock.Apply(Others + "run db1 x1 { exec \"/db\" }");
        _flock.Run(10);

        Assert.Equal((_flock.Where("db1"), 1), (_flock.Where("side1"), _flock.Running("pool1").Count));
    }

    [Fact]
    public void The_flag_reaches_a_node_that_was_away_and_covers_no_later_mistake()
    {
        Apply("on all");
        _flock.Nodes[3].IsConnected = false;
        _flock.Run(15);
        Apply("on rack == \"r1\"", allowsStop: true);
        Apply("on rack == \"r7\"");
        Assert.Equal("n1 n3 n4", _flock.Where("nap1"));

        _flock.ReplaceProctor();
        _flock.Nodes[3].IsConnected = true;
        _flock.Run(20);
        Assert.Equal("n1 n3", _flock.Where("nap1"));
        Assert.Empty(_flock.Proctor.Intent.StopOrders);
    }

    [Fact]
    public void A_manifest_value_is_guarded_like_a_list()
    {
        _flock.SetManifest("racks=r0,r1");
        _flock.Apply("run web1 x4 where rack in manifest.racks");
        _flock.RunUntil("done");

        _flock.SetManifest("racks=r7");
        var stops = _flock
            .Check(new StopQuery { Manifest = Document.BytesOf(_flock.Proctor.Intent.Manifests["web1"]) })
            .Stops;
        _flock.Run(10);
        Assert.Equal((4, 4), (stops.Single().Instances.Count, _flock.Serving("web1")));

        _flock.AllowStop("web1");
        _flock.Run(10);
        Assert.Empty(_flock.Running("web1"));
    }

    [Fact]
    public void A_change_of_a_nodes_attributes_names_what_has_no_other_node_and_what_it_interrupts()
    {
        _flock.Apply(
            $"run nap1 on label(arch) {Block}\nrun web1 x4 where label(arch)\nrun ledger1 where label(arch) {{\nexec \"/l\"\nexclusive\n}}"
        );
        _flock.Run(10);

        var node = _flock.Running("ledger1").Single().Node;
        var reply = _flock.Check(
            new StopQuery { NodeId = ByteString.CopyFrom(node.Id.ToArray()), UnsetAttributes = { "arch" } }
        );
        Assert.Equal(
            ("nap1", node.Name, "ledger1"),
            (reply.Stops.Single().Service, reply.Stops[0].Instances.Single().Node, reply.Moves.Single().Service)
        );
    }

    [Fact]
    public void A_check_says_whether_the_node_has_reported_its_new_attributes()
    {
        var node = _flock.Nodes[0];
        var query = new StopQuery
        {
            NodeId = ByteString.CopyFrom(node.Id.ToArray()),
            SetAttributes = { ["disk"] = "ssd" },
        };
        _flock.Run(10);
        Assert.True(_flock.Check(query).AwaitsReport);

        node.Attributes["disk"] = "ssd";
        _flock.Run(5);
        Assert.False(_flock.Check(query).AwaitsReport);
    }

    [Theory]
    [InlineData(true, "n2")]
    [InlineData(false, "n1")]
    public void The_order_for_a_move_stops_an_exclusive_instance_only_if_it_has_another_node(
        bool hasOtherNode,
        string where
    )
    {
        _flock.Nodes[0].Attributes["gpu"] = "";
        _flock.Apply("run ledger1 where label(gpu) {\nexec \"/ledger\"\nexclusive\n}");
        _flock.Run(10);

        _flock.Nodes[0].Attributes.Remove("gpu");
        if (hasOtherNode)
            _flock.Nodes[1].Attributes["gpu"] = "";
        _flock.Run(5);
        _flock.Commit([StopOrderRules.Write("move", new() { Services = { "ledger1" }, SurplusOnly = true })]);
        _flock.Run(15);
        Assert.Equal(where, _flock.Where("ledger1"));
        Assert.Empty(_flock.Proctor.Intent.StopOrders);
    }

    [Fact]
    public void A_manifest_that_a_service_cannot_use_gets_a_warning()
    {
        _flock.SetManifest("copies=2");
        _flock.Apply("run web1 x(manifest.copies)");
        _flock.RunUntil("done");

        _flock.SetManifest("copies=two");
        var reply = _flock.Check(
            new StopQuery { Manifest = Document.BytesOf(_flock.Proctor.Intent.Manifests["web1"]) }
        );
        Assert.StartsWith("web1 can't use this manifest, and stays as it is: ", Assert.Single(reply.Warnings));
    }

    [Fact]
    public void The_plan_of_a_service_that_becomes_a_job_shows_its_stops()
    {
        Apply("x4");

        var change = _flock
            .Preview(new PreviewRequest { List = SimulatedFlock.Body($"once nap1 x4 {Block}") })
            .Services.Single();
        Assert.Equal((4, 4), (change.Totals["stop"], change.Totals["start"]));
    }

    [Fact]
    public void The_flag_covers_only_the_changed_services_and_for_an_unchanged_list_names_what_it_stops()
    {
        const string Database = "run db1 x100% apart node {\nexec \"/db\"\nvolume data\n}\n";
        _flock.Apply($"{Database}run nap1 x2 {Block}");
        _flock.Run(15);
        _flock.Running("db1").Single(it => it.Status.Index == 0).Node.PowerOff();
        _flock.Run(90);
        var pids = _flock.Pids("db1");

        var mistyped = $"{Database}run nap1 x2 where label(absent) {Block}";
        _flock.Apply(mistyped, allowsStop: true);
        _flock.Run(15);
        Assert.Empty(_flock.Running("nap1"));
        Assert.Equal(pids, _flock.Pids("db1"));

        var named = _flock.Check(new StopQuery { CoveredServices = { "db1", "nap1" } }).Stops.Single();
        Assert.Equal(("db1", 3), (named.Service, named.Instances.Single().Index));
        _flock.Apply(mistyped, allowsStop: true);
        _flock.Run(15);
        Assert.Equal([1, 2], _flock.Running("db1").Select(it => it.Status.Index).Order());
    }

    [Fact]
    public void A_drain_keeps_an_instance_with_a_volume_whose_index_the_percentage_has_lost()
    {
        _flock.Apply("run db1 x100% apart node {\nexec \"/db\"\nvolume data\n}");
        _flock.Run(15);
        var pids = _flock.Pids("db1");

        _flock.Write(IntentKeys.Drains + _flock.Running("db1").Single(it => it.Status.Index == 3).Node.Id, []);
        _flock.Run(30);
        Assert.Equal(4, pids.Count);
        Assert.Equal(pids, _flock.Pids("db1"));
    }

    [Fact]
    public void The_preview_of_a_release_has_the_stops_that_the_flag_ordered_during_the_hold()
    {
        const string Side = "run side1 on nodes(nap1) { exec \"/side\" }\n";
        _flock.Apply($"{Side}run nap1 x4 apart node {Block}");
        _flock.Run(15);
        BeginHold(_flock.Nodes.Skip(2));

        _flock.Apply($"{Side}run nap1 x4 where label(absent) apart node {Block}", allowsStop: true);
        _flock.Run(10);
        var stops = _flock
            .Preview(new PreviewRequest { Release = true })
            .Services.Select(it => $"{it.Name} {it.Totals["stop"]}");
        Assert.Equal(["nap1 2", "side1 2"], stops);
        Assert.Equal(4, _flock.Serving("nap1") + _flock.Serving("side1"));

        _flock.ReleaseHold();
        _flock.Run(15);
        Assert.Equal(0, _flock.Serving("nap1") + _flock.Serving("side1"));
    }

    [Fact]
    public void A_count_that_is_lowered_during_a_hold_leaves_that_many_serving()
    {
        Apply("x4 apart node");
        BeginHold(_flock.Running("nap1").Where(it => it.Status.Index is 1 or 2).Select(it => it.Node));
        var pids = _flock.Pids("nap1");

        Apply("x2 apart node");
        Assert.Equal(pids, _flock.Pids("nap1"));

        _flock.ReleaseHold();
        _flock.Run(15);
        Assert.Equal(pids, _flock.Pids("nap1"));
    }

    [Fact]
    public void A_change_of_a_node_or_a_manifest_also_names_the_instances_that_are_out_of_place_already()
    {
        _flock.Nodes.ForEach(node => node.Attributes["gpu"] = "");
        _flock.SetManifest("racks=r0,r1");
        _flock.Apply("run web1 x4 where label(gpu) where rack in manifest.racks apart node");
        _flock.RunUntil("done");
        _flock.Nodes[0].Attributes.Remove("gpu");
        _flock.Run(10);

        var ofNode = new StopQuery
        {
            NodeId = ByteString.CopyFrom(_flock.Nodes[1].Id.ToArray()),
            UnsetAttributes = { "gpu" },
        };
        Assert.Equal(["n1", "n2"], _flock.Check(ofNode).Stops.Single().Instances.Select(it => it.Node).Order());

        _flock.SetManifest("racks=r1");
        var ofManifest = new StopQuery { Manifest = Document.BytesOf(_flock.Proctor.Intent.Manifests["web1"]) };
        Assert.Equal(
            ["n1", "n2", "n4"],
            _flock.Check(ofManifest).Stops.Single().Instances.Select(it => it.Node).Order()
        );
    }

    [Fact]
    public void A_changed_rule_moves_an_exclusive_instance()
    {
        foreach (var node in new[] { "n2", "n3" })
        {
            _flock.Apply($"run ledger1 where name == \"{node}\" {{\nexec \"/ledger\"\nexclusive\n}}");
            _flock.Run(10);
            Assert.Equal(node, _flock.Where("ledger1"));
        }
    }

    private void BeginHold(IEnumerable<SimulatedNode> lost)
    {
        lost.ToList().ForEach(node => node.PowerOff());
        _flock.Run(30);
        Assert.NotNull(_flock.State.Hold);
    }

    private void Apply(string placement, bool allowsStop = false)
    {
        _flock.Apply($"run nap1 {placement} {Block}", allowsStop);
        _flock.Run(15);
    }
}
