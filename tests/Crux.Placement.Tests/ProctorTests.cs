using Crux.Intent;
using Crux.Node.Security;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests;

public sealed class ProctorTests
{
    private const string Web = "run web1 x4 { exec \"/web\" }\n";
    private const string Ledger = "run ledger1 {\nexec \"/ledger\"\nexclusive\n}\n";

    private static SimulatedFlock Started(int nodes, string list)
    {
        var flock = new SimulatedFlock(nodes);
        flock.Apply(list);
        flock.Run(6);
        return flock;
    }

    [Fact]
    public void A_changed_count_leaves_the_other_instances_alone_and_a_dropped_line_stops_its_own()
    {
        var flock = Started(3, Web + Ledger);
        var pids = flock.Pids("web1");
        flock.Apply("# more\n" + Web.Replace("x4", "x6"));
        flock.Run(6);
        Assert.Equal((6, ""), (flock.Serving("web1"), flock.Where("ledger1")));
        Assert.Empty(pids.Except(flock.Pids("web1")));
    }

    [Fact]
    public void A_deleted_list_shows_its_instances_until_their_processes_have_exited()
    {
        var flock = Started(3, Web);
        flock.Write(IntentKeys.Lists + "shop", null);
        flock.Invariant = () =>
            Assert.Equal(
                flock.Running("web1").Count,
                StateView.Of(flock.Proctor.Snapshot, new StateRequest { List = "shop" }).Instances.Count
            );
        flock.Run(5);
        Assert.Empty(flock.Running("web1"));
    }

    [Fact]
    public void A_node_that_returns_within_the_grace_loses_nothing_even_if_it_was_the_leader()
    {
        var flock = Started(3, Web + Ledger);
        var (web, ledger) = (flock.Pids("web1"), flock.Pids("ledger1"));
        flock.Invariant = () => Assert.Equal([.. web, .. ledger], flock.Pids("web1").Concat(flock.Pids("ledger1")));
        foreach (var leads in new[] { false, true })
        {
            flock.Running("ledger1")[0].Node.IsConnected = false;
            if (leads)
                flock.ReplaceProctor();
            flock.Run(8);
            flock.Running("ledger1")[0].Node.IsConnected = true;
            flock.Run(30);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_member_whose_dean_is_slow_to_connect_gets_a_longer_grace(bool leaderChanges)
    {
        var flock = Started(4, Web);
        (flock.Nodes[0].IsConnected, flock.Nodes[0].IsStarting) = (false, true);
        if (leaderChanges)
            flock.ReplaceProctor();
        flock.Run(28);
        Assert.Equal(4, flock.Serving("web1"));
        flock.Run(6);
        Assert.Equal(5, flock.Serving("web1"));
    }

    [Fact]
    public void A_cut_off_node_keeps_its_share_and_the_surplus_stops_after_healing()
    {
        var flock = Started(4, Web);
        flock.Nodes[0].IsConnected = false;
        flock.Run(15);
        Assert.Equal(5, flock.Serving("web1"));
        flock.Nodes[0].IsConnected = true;
        flock.Run(3);
        Assert.Equal(4, flock.Running("web1").Count);
    }

    [Fact]
    public void An_exclusive_instance_on_a_cut_off_node_has_stopped_before_its_replacement_starts()
    {
        var flock = Started(3, Ledger);
        flock.Invariant = () => Assert.InRange(flock.Running("ledger1").Count, 0, 1);
        flock.Nodes[0].IsConnected = false;
        flock.Run(26);
        Assert.Equal("n2", flock.Where("ledger1"));
        flock.Nodes[1].IsConnected = false;
        flock.ReplaceProctor();
        flock.Run(26);
        Assert.Equal("n3", flock.Where("ledger1"));
    }

    [Fact]
    public void Restart_drain_rebalance_and_a_changed_statement_never_go_below_the_count()
    {
        var flock = Started(4, Web);
        var first = flock.Pids("web1");
        flock.Invariant = () => Assert.InRange(flock.Serving("web1"), 4, 5);
        flock.Write(IntentKeys.Restarts + "web1", []);
        flock.Run(20);
        Assert.Empty(first.Intersect(flock.Pids("web1")));
        flock.Write(IntentKeys.Drains + flock.Nodes[0].Id, []);
        flock.Write(IntentKeys.Drains + flock.Nodes[1].Id, []);
        flock.Run(20);
        Assert.Equal("n3 n3 n4 n4", flock.Where("web1"));
        flock.Write(IntentKeys.Drains + flock.Nodes[0].Id, null);
        flock.Write(IntentKeys.Drains + flock.Nodes[1].Id, null);
        flock.Run(20);
        Assert.Equal("n3 n3 n4 n4", flock.Where("web1"));
        flock.Write(IntentKeys.Rebalance, []);
        flock.Run(20);
        Assert.Equal(("n1 n2 n3 n4", true), (flock.Where("web1"), !flock.State.Rebalancing));
        var before = flock.Pids("web1");
        flock.Apply(Web.Replace("/web", "/web2"));
        flock.RunUntil("done");
        Assert.Empty(before.Intersect(flock.Pids("web1")));
    }

    [Theory]
    [InlineData("exec \"/crash\"")]
    [InlineData("exec \"/web\"\nmemory 2GiB")]
    public void A_change_that_can_not_serve_stops_nothing_and_is_undone_by_applying_the_old_list(string block)
    {
        var flock = Started(3, Web);
        var pids = flock.Pids("web1");
        flock.Invariant = () => Assert.Equal(pids, flock.Pids("web1"));
        flock.Apply($"run web1 x4 {{\n{block}\n}}");
        flock.Run(30);
        Assert.NotEmpty(flock.Rollout.Summary.Reason + flock.State.Services[0].RefusedChange);
        flock.Apply(Web);
        flock.Run(5);
        Assert.Equal((4, 4), (flock.State.Services[0].Ready, flock.State.Instances.Count));
        Assert.Equal(("done", ""), (flock.Rollout.State, flock.State.Services[0].RefusedChange));
    }

    [Fact]
    public void Draining_the_only_node_keeps_its_instances()
    {
        var flock = Started(1, Web);
        flock.Write(IntentKeys.Drains + flock.Nodes[0].Id, []);
        flock.Run(20);
        Assert.Equal((4, 4), (flock.Serving("web1"), flock.State.Services[0].Unplaced));
    }

    [Fact]
    public void Instances_with_a_fixed_port_are_replaced_one_at_a_time_and_stop_first()
    {
        const string Proxy = "run proxy1 on all {\nexec \"/proxy\"\nport https = 443\n}";
        var flock = Started(4, Proxy);
        var before = flock.Pids("proxy1");
        flock.Invariant = () =>
        {
            Assert.InRange(flock.Serving("proxy1"), 3, 4);
            Assert.Distinct(flock.Running("proxy1").Select(it => it.Node));
        };
        flock.Apply(Proxy.Replace("/proxy", "/proxy2"));
        flock.Run(60);
        Assert.Equal(4, flock.Pids("proxy1").Except(before).Count());
    }

    [Fact]
    public void A_refused_version_of_a_service_with_a_fixed_port_costs_only_one_instance()
    {
        const string Proxy = "run proxy1 x3 {\nexec \"/proxy\"\nport https = 443\n}";
        var flock = Started(3, Proxy);
        flock.Nodes.ForEach(node => node.Refusal = "No such program");
        flock.Invariant = () => Assert.InRange(flock.Serving("proxy1"), 2, 3);
        flock.Apply(Proxy.Replace("/proxy", "/typo"));
        flock.Run(120);
        Assert.Equal(1, flock.State.Services[0].Unplaced);
    }

    [Theory]
    [InlineData("memory 128GiB")]
    [InlineData("port http = 80")]
    public void A_service_that_asks_for_more_pushes_out_no_other(string more)
    {
        const string Api = "run api1 on all {\nexec \"/api\"\nmemory 128MiB\nport http = 80\n}\n";
        var flock = Started(3, Api + Web);
        flock.Invariant = () => Assert.Equal((3, 4), (flock.Serving("api1"), flock.Serving("web1")));
        flock.Apply(Api + $"run web1 x4 {{\nexec \"/web\"\n{more}\n}}");
        flock.Run(20);
    }

    [Theory]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void An_instance_that_is_slow_to_stop_gets_its_time_and_never_overlaps_an_exclusive_one(
        bool before,
        bool after
    )
    {
        var flock = Started(2, before ? Ledger : Ledger.Replace("exclusive", ""));
        var pids = flock.Pids("ledger1");
        flock.Nodes[0].IgnoresStop = true;
        flock.Apply((after ? Ledger : Ledger.Replace("exclusive", "")).Replace("/ledger", "/new"));
        flock.Invariant = () => Assert.Equal(pids, flock.Pids("ledger1"));
        flock.Run(60);
        (flock.Nodes[0].IgnoresStop, flock.Invariant) = (false, () => { });
        flock.Run(6);
        Assert.Single(flock.Pids("ledger1").Except(pids));
    }

    [Fact]
    public void A_machine_that_shuts_down_keeps_its_share()
    {
        var flock = Started(1, Web);
        var share = flock.Nodes[0].Dean.Share!.Stored.Assignments;
        flock.Nodes[0].BeginShutdown();
        flock.Run(30);
        Assert.Empty(flock.Running("web1"));
        Assert.Equal(share, flock.Nodes[0].Dean.Share!.Stored.Assignments);
    }

    [Fact]
    public void A_service_starts_only_after_those_that_it_names_serve()
    {
        var flock = Started(3, "run db1 x4 { exec \"/crash\" }\nrun web1 after 50% of db1 { exec \"/web\" }");
        Assert.Equal(("", "2 of db1 to serve (0 so far)"), (flock.Where("web1"), flock.State.Services[1].WaitsFor));
        flock.Apply("run db1 x4 { exec \"/db\" }\nrun web1 after 50% of db1 { exec \"/web\" }");
        flock.Run(10);
        Assert.Equal(1, flock.Serving("web1"));
    }

    [Fact]
    public void A_wait_with_a_limit_ends_so_long_after_the_other_service_has_started()
    {
        const string Web = "run web1 after db1 at most 30s { exec \"/web\" }\nrun strict1 after db1 { exec \"/web\" }";
        var flock = Started(3, $"run db1 where label(none) {{ exec \"/crash\" }}\n{Web}");
        flock.Run(60);
        Assert.Equal("", flock.Where("web1"));

        flock.Apply($"run db1 {{ exec \"/crash\" }}\n{Web}");
        flock.Run(20);
        Assert.Equal("", flock.Where("web1"));
        flock.Run(15);
        Assert.Equal((1, ""), (flock.Serving("web1"), flock.Where("strict1")));
    }

    [Fact]
    public void A_service_that_stops_serving_gets_the_whole_limit_again()
    {
        const string Database = "run db1 { exec \"/db\" }";
        var flock = Started(3, Database);
        flock.Run(120);
        var (node, database) = Assert.Single(flock.Running("db1"));
        node.Frozen.Add(database.Pid);
        flock.Run(5);

        flock.Apply($"{Database}\nrun web1 after db1 at most 30s {{ exec \"/web\" }}");
        flock.Run(15);
        Assert.Equal("", flock.Where("web1"));
        flock.Run(20);
        Assert.Equal(1, flock.Serving("web1"));
    }

    [Fact]
    public void A_node_that_refuses_is_asked_again_with_back_off_and_its_reason_is_told()
    {
        var flock = new SimulatedFlock(2);
        flock.Nodes[0].Refusal = "the disk is full";
        flock.Apply("run agent1 on all { exec \"/agent\" }\nrun web1 { exec \"/web\" }");
        flock.Run(600);
        Assert.Equal(("n2", "n2"), (flock.Where("agent1"), flock.Where("web1")));
        Assert.InRange(flock.Nodes[0].StartRequests, 5, 12);
        Assert.Contains(flock.State.Services[0].Rules, rule =>
            rule is { Rule: "refused by the node: the disk is full", Removed: 1 }
        );
        flock.Nodes[0].Refusal = "";
        flock.Run(125);
        Assert.Equal("n1 n2", flock.Where("agent1"));
    }

    [Fact]
    public void Deans_refuse_a_list_that_no_operator_signed_and_keep_what_they_run()
    {
        var flock = Started(2, Web);
        var pids = flock.Pids("web1");
        using var stranger = OperatorKey.Create();
        flock.Write(IntentKeys.Lists + "shop", SimulatedFlock.Sign(Web.Replace("/web", "/miner") + Ledger, stranger));
        flock.Run(30);
        Assert.Equal(pids, flock.Pids("web1"));
        Assert.Contains("belongs to no operator", flock.State.Services[0].Refusal);
        Assert.Contains("belongs to no operator", flock.State.Services[1].RefusedChange);
    }

    [Fact]
    public void The_instances_of_a_list_that_proctor_can_not_read_keep_running()
    {
        var flock = Started(2, Web);
        flock.Apply("run web1 x4 with words of a later version");
        flock.Run(30);
        Assert.Equal(4, flock.Serving("web1"));
    }

    [Fact]
    public void A_preview_tells_the_steps_and_changes_nothing()
    {
        var flock = Started(4, Web + Ledger);
        string Preview(PreviewRequest request) =>
            string.Join(
                ", ",
                flock
                    .Preview(request)
                    .Services.SelectMany(service =>
                        service.Steps.Select(step => $"{step.Action} {service.Name} {step.From}>{step.To}")
                    )
            );
        Assert.Equal("", Preview(new() { List = SimulatedFlock.Body(Web + Ledger) }));
        Assert.Equal(
            "stop ledger1 n1>, start web1 >n1",
            Preview(new() { List = SimulatedFlock.Body(Web.Replace("x4", "x5")) })
        );
        Assert.Equal(
            "replace ledger1 n1>n1",
            Preview(new() { List = SimulatedFlock.Body(Web + Ledger.Replace("/ledger", "/other")) })
        );
        Assert.Equal("move web1 n2>n3, move web1 n4>n1", Preview(new() { LostKey = "rack", LostValue = "r0" }));
        flock.Run(5);
        Assert.Equal(("n1 n2 n3 n4", "n1"), (flock.Where("web1"), flock.Where("ledger1")));
    }

    [Fact]
    public void Under_random_faults_an_exclusive_service_never_runs_twice_and_the_counts_are_right_in_the_end()
    {
        for (var seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            var flock = new SimulatedFlock(4);
            flock.Invariant = () =>
                Assert.True(flock.Running("ledger1").Count <= 1, $"Seed {seed}: it runs on {flock.Where("ledger1")}.");
            var count = 3;
            flock.Apply(ListOf(count, 0));
            for (var round = 0; round < 25; round++)
            {
                var node = flock.Nodes[random.Next(4)];
                Action[] faults =
                [
                    () => node.IsConnected = !node.IsConnected,
                    () => flock.Running("ledger1").ForEach(it => it.Node.IsConnected = false),
                    node.PowerOff,
                    () => flock.Nodes.ForEach(it => it.PowerOn()),
                    () => flock.Nodes.ForEach(it => it.IsConnected = true),
                    flock.ReplaceProctor,
                    () => flock.Write(IntentKeys.Restarts + "ledger1", []),
                    () => flock.Apply(ListOf(count = random.Next(1, 9), random.Next(2))),
                ];
                faults[random.Next(faults.Length)]();
                flock.Run(random.Next(3) == 0 ? 0.5 : random.Next(1, 20), delivers: _ => random.Next(4) > 0);
            }
            flock.Nodes.ForEach(node => node.PowerOn());
            flock.Nodes.ForEach(node => node.IsConnected = true);
            flock.Run(60);
            Assert.Equal(
                (seed, count, count, 1),
                (seed, flock.Running("web1").Count, flock.Serving("web1"), flock.Serving("ledger1"))
            );
        }

        static string ListOf(int count, int version) => $"run web1 x{count} {{ exec \"/web{version}\" }}\n{Ledger}";
    }
}
