using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Machines.Registry;
using Crux.Node.Security;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests;

public sealed class RolloutTests
{
    private static SimulatedFlock Started(string count = "x4", string block = "")
    {
        var flock = new SimulatedFlock(4);
        flock.Apply($"run web1 {count} {{\n{block}\n}}");
        flock.RunUntil("done");
        return flock;
    }

    private static List<Staging> OnTrial(SimulatedFlock flock) =>
        [.. flock.Nodes[0].Offers.Select(it => it.Staging).Where(it => it.Stage == TrafficStage.Trial)];

    private static void AssertOffersServe(SimulatedFlock flock, int atLeast)
    {
        var offered = flock
            .Nodes[0]
            .Offers.Where(it => it.Staging.Stage == TrafficStage.Active)
            .Select(it => it.Staging.Id)
            .ToList();
        Assert.InRange(offered.Count, atLeast, int.MaxValue);
        Assert.Empty(
            offered.Except(
                flock.Running("web1").Where(it => it.Status.Phase == InstancePhase.Serving).Select(it => it.Status.Id)
            )
        );
    }

    [Theory]
    [InlineData("", "2 2 2 2")]
    [InlineData("update 3", "3 3 2")]
    [InlineData("update canary 1 for 10s, 50%, all", "1 3 4")]
    [InlineData("update canary 1 for 10s", "1 1 2 2 2")]
    public void An_update_goes_in_waves_and_no_reeve_ever_offers_a_stopped_instance(string block, string expected)
    {
        var (flock, waves, last) = (Started("x8", block), new List<int>(), 0);
        flock.Invariant = () =>
        {
            AssertOffersServe(flock, 8);
            if (Interlocked.Exchange(ref last, OnTrial(flock).Count) == 0 && last > 0)
                waves.Add(last);
        };
        flock.Update(2);
        flock.RunUntil("done");
        Assert.Equal((expected, "22222222", 0), (string.Join(' ', waves), flock.Versions, flock.Rollout.Summary.GapMs));
        Assert.All(flock.Nodes, node => Assert.Contains(SimulatedFlock.Build(1).Checksum, node.Dean.Needed));
    }

    [Fact]
    public void A_canary_waits_for_promotion_through_a_new_leader_a_drain_and_a_dead_node()
    {
        var flock = Started(block: "update canary 1");
        flock.Invariant = () => Assert.InRange(OnTrial(flock).Sum(it => it.Share), 0, 0.2);
        flock.Update(2);
        flock.Run(300);
        Assert.Equal("11112", flock.Versions);
        Assert.Equal([4, 1, 1, 0, 0, 0], flock.Rollout.Rungs);
        flock.ReplaceProctor();
        var drained = flock.Running("web1").Single(it => it.Status.Instance == "web1_2").Node;
        flock.Write(IntentKeys.Drains + drained.Id, []);
        flock.Run(30);
        flock.Nodes[3].PowerOff();
        flock.Run(30);
        Assert.Equal(("11112", 0, 0.2), (flock.Versions, drained.Running.Count(), OnTrial(flock).Single().Share));
        Assert.Contains("crux update promote web1", flock.Rollout.WaitsFor);
        flock.Nodes[3].PowerOn();
        flock.Control("promote");
        flock.RunUntil("done");
        Assert.Equal("2222", flock.Versions);
    }

    [Theory]
    [InlineData("crash", "does not stay up")]
    [InlineData("hang", "no progress for 20 s: web1.0 on n1 is starting")]
    [InlineData("sicken", "is unhealthy")]
    [InlineData("fail", "answered 10 of 30 calls with an error")]
    [InlineData("freeze", "has not answered all of its first calls")]
    [InlineData("quit", "exited with 0")]
    [InlineData("missing", "n1 refused it: No such program")]
    public void A_broken_build_is_reverted_and_no_old_instance_is_touched(string program, string reason)
    {
        var flock = Started(block: "deadline 20s\nport http");
        var pids = flock.Pids("web1");
        flock.Invariant = () => AssertOffersServe(flock, 4);
        flock.Update(2, program);
        flock.RunUntil("reverted");
        Assert.Contains(reason, flock.Rollout.Summary.Reason);
        Assert.Equal(pids, flock.Pids("web1"));
    }

    [Theory]
    [InlineData("", 200)]
    [InlineData("deadline 20s", 20)]
    public void An_update_waits_for_the_start_period_of_the_check_unless_the_block_has_a_deadline(
        string line,
        int seconds
    )
    {
        var flock = Started(block: $"check exec \"/ok\" start 200s\n{line}");
        flock.Update(2, "hang");
        flock.Run(seconds - 5);
        flock.RunUntil("reverted");
        Assert.Contains($"no progress for {seconds} s", flock.Rollout.Summary.Reason);
    }

    [Fact]
    public void Errors_that_the_old_version_has_too_revert_nothing()
    {
        var flock = Started(block: "exec \"fail\"");
        flock.Update(2);
        flock.RunUntil("done");
        Assert.Equal("2222", flock.Versions);
    }

    [Fact]
    public void A_failed_trial_ends_even_while_the_store_is_down()
    {
        var flock = Started();
        flock.Update(2, "fail");
        flock.RunUntil(() => flock.Versions == "11112");
        flock.IsStoreUp = false;
        flock.Run(20);
        Assert.Equal(("1111", "rolling"), (flock.Versions, flock.Rollout.State));
        flock.IsStoreUp = true;
        flock.RunUntil("reverted");
    }

    [Theory]
    [InlineData("x1", "exclusive", 1)]
    [InlineData("on all", "port http = 80", 4)]
    public void What_must_stop_first_waits_for_its_files_and_reports_the_gap(string count, string block, int instances)
    {
        var flock = Started(count, block);
        flock.Nodes.ForEach(node => node.IsFetchStuck = true);
        flock.Invariant = () => Assert.InRange(flock.Running("web1").Count, instances - 1, instances);
        flock.Update(2);
        flock.Run(30);
        Assert.Equal(new string('1', instances), flock.Versions);
        flock.Nodes.ForEach(node => node.IsFetchStuck = false);
        flock.RunUntil("done");
        Assert.InRange(flock.Rollout.Summary.GapMs, 1_000, 5_000);
        flock.Update(3, "crash");
        flock.RunUntil("reverted");
        Assert.Equal((new string('2', instances), instances), (flock.Versions, flock.Serving("web1")));
        Assert.InRange(flock.Rollout.Summary.GapMs, 2_000, 10_000);
    }

    [Fact]
    public void A_paused_update_stays_and_a_second_one_supersedes_it_with_the_same_way_back()
    {
        var flock = Started();
        flock.Invariant = () => AssertOffersServe(flock, 4);
        Assert.Contains("no update to pause", flock.Control("pause"));
        flock.Update(2);
        flock.RunUntil(() => flock.Versions == "11122");
        flock.Control("pause");
        flock.Run(400);
        Assert.Equal(("11122", "paused"), (flock.Versions, flock.Rollout.State));
        flock.Control("resume");
        flock.RunUntil(() => flock.Versions == "11222");
        flock.Update(3, "crash");
        flock.RunUntil("reverted");
        Assert.Equal("1111", flock.Versions);
        Assert.Equal(
            [RolloutPhase.Superseded, RolloutPhase.Done],
            flock.Proctor.Intent.Rollouts["web1"].Record!.History.Select(it => it.Phase)
        );
    }

    [Fact]
    public void An_unhealthy_old_instance_does_not_hold_a_revert_up()
    {
        var flock = Started();
        flock.Update(2);
        flock.RunUntil(() => flock.Versions == "11122");
        flock.Nodes[3].Sick = flock.Nodes[3].Running.Single().Id;
        flock.Control("revert");
        flock.RunUntil("reverted");
        Assert.Equal("1111", flock.Versions);
    }

    [Fact]
    public void An_exclusive_service_fails_over_during_a_pause_and_can_become_several()
    {
        var flock = Started("x1", "exclusive");
        flock.Update(2);
        flock.RunUntil(() => flock.Versions == "2");
        flock.Control("pause");
        flock.Write(IntentKeys.Drains + flock.Nodes[0].Id, []);
        flock.Run(20);
        Assert.Equal("n2", flock.Where("web1"));
        flock.Apply("run web1 x4");
        flock.RunUntil("done");
        Assert.Equal("1111", flock.Versions);
    }

    [Fact]
    public void A_cut_off_node_holds_no_wave_up_and_is_unknown_until_it_returns_even_to_the_next_leader()
    {
        var flock = Started();
        flock.Update(2);
        flock.Run(1);
        flock.Nodes[3].IsConnected = false;
        flock.ReplaceProctor();
        flock.RunUntil("unconfirmed");
        Assert.Equal(("12222", "n4"), (flock.Versions, flock.Rollout.UnknownNodes.Single()));
        flock.Nodes[3].IsConnected = true;
        flock.RunUntil("done");
        Assert.Equal("2222", flock.Versions);
    }

    [Fact]
    public void A_reeve_that_does_not_acknowledge_stalls_the_update_and_does_not_revert_it()
    {
        var flock = Started();
        flock.Nodes[2].IsReeveStuck = true;
        flock.Update(2);
        flock.RunUntil("stalled");
        Assert.Equal(
            ("2222", "n3 does not offer a new instance to its clients yet"),
            (flock.Versions, flock.Rollout.WaitsFor)
        );
        flock.Nodes[2].IsReeveStuck = false;
        flock.RunUntil("done");
    }

    [Fact]
    public void A_late_revert_keeps_later_scaling_and_a_deleted_list_leaves_nothing_in_the_store()
    {
        var flock = Started("x2");
        flock.Apply("run web1_2 x2 { exec \"/web\" }");
        flock.RunUntil("done");
        flock.Apply("run web1_2 x5 { exec \"/web\" }");
        flock.Run(10);
        flock.Control("revert");
        flock.RunUntil("reverted");
        Assert.Equal("11111", flock.Versions);
        flock.Write(IntentKeys.Lists + "shop", null);
        flock.Run(5);
        Assert.Equal((0, 0), (flock.Proctor.Intent.Rollouts.Count, flock.Proctor.Intent.Documents.Count));
    }

    [Fact]
    public void A_build_for_another_processor_and_an_update_by_a_stranger_start_nothing()
    {
        var flock = Started();
        flock.Invariant = () => Assert.Equal(4, flock.Nodes.Sum(node => node.StartRequests));
        flock.Update(SimulatedFlock.Build(2), arch: "arm64");
        flock.Run(10);
        Assert.StartsWith("web1_2 is built for arm64, and n1 is x64.", flock.State.Services[0].RefusedChange);
        using var stranger = OperatorKey.Create();
        flock.Update(SimulatedFlock.Build(3), key: stranger);
        flock.Run(10);
        Assert.Contains("belongs to no operator", flock.State.Services[0].RefusedChange);

        // A stolen leader skips that check, so each dean makes it too.
        var forged = flock.Proctor.Catalog.Services["web1"].Requested;
        var share = new Share
        {
            Epoch = 9,
            Assignments =
            {
                new Assignment { Service = "web1", Digest = forged.Digest },
            },
            Lists = { Document.BytesOf(forged.Sources.List) },
            Supplements =
            {
                new Supplement { Service = "web1", Artifact = Document.BytesOf(forged.Sources.Artifact) },
            },
        };
        Assert.Contains(
            "belongs to no operator",
            flock.Nodes[0].Dean.Share!.Take(share, SimulatedFlock.Signatures)!.Refused.Single().Reason
        );
    }

    [Fact]
    public void Follow_takes_each_newer_signed_instance_once()
    {
        var (flock, other) = (Started(block: "follow"), Started());
        using var stranger = OperatorKey.Create();
        other.Publish(SimulatedFlock.Build(2));
        other.Run(10);
        flock.Publish(SimulatedFlock.Build(9), stranger);
        flock.Publish(SimulatedFlock.Build(2));
        flock.RunUntil("done");
        Assert.Equal(("2222", "follow", "1111"), (flock.Versions, flock.Rollout.Summary.Cause, other.Versions));
        flock.Publish(SimulatedFlock.Build(3, "crash"));
        flock.Run(100);
        Assert.Equal(("2222", "reverted", 3), (flock.Versions, flock.Rollout.State, flock.Rollout.Summary.Number));
        flock.Update(SimulatedFlock.Build(1), newest: 3);
        flock.Run(100);
        Assert.Equal("1111", flock.Versions);
        flock.Publish(SimulatedFlock.Build(4));
        flock.RunUntil("done");
        Assert.Equal("4444", flock.Versions);
    }

    [Fact]
    public void A_manifest_scales_moves_and_restarts_in_waves_and_brings_no_reverted_version_back()
    {
        var flock = new SimulatedFlock(4);
        flock.SetManifest("copies=2 racks=r0 mode=a");
        flock.Apply(
            "let chosen = rack in manifest.racks\nrun web1 x(manifest.copies) where chosen { env MODE = \"${manifest.mode}\" }"
        );
        flock.RunUntil("done");
        Assert.Equal("n2 n4", flock.Where("web1"));
        var pids = flock.Pids("web1");
        flock.SetManifest("copies=4 racks=r0,r1 mode=a unused=1");
        flock.Run(10);
        Assert.Equal(("n1 n2 n3 n4", 2), (flock.Where("web1"), flock.Pids("web1").Intersect(pids).Count()));

        flock.Invariant = () => Assert.InRange(flock.Serving("web1"), 4, 5);
        flock.SetManifest("copies=many racks=r0,r1 mode=a");
        flock.Run(10);
        Assert.Contains("manifest.copies, which is not a count", flock.State.Services[0].RefusedChange);
        flock.SetManifest("copies=4 racks=r0,r1 mode=stolen", app: "other1");
        flock.Run(10);
        Assert.Contains("nodes refuse the manifest", flock.State.Services[0].RefusedChange);
        flock.SetManifest("copies=4 racks=r0,r1 mode=a");
        flock.Update(2, "crash");
        flock.RunUntil("reverted");
        flock.SetManifest("copies=4 racks=r0,r1 mode=${dir}");
        flock.RunUntil("done");
        Assert.Equal(("1111", "manifest"), (flock.Versions, flock.Rollout.Summary.Cause));
        Assert.All(flock.Nodes, node =>
            Assert.Equal(
                "${dir}",
                node.Dean.Share!.Stored.Assignments.Single().Spec.Environment[0].Value.Parts[0].Literal
            )
        );
    }
}
