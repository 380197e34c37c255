using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using static Crux.Placement.Tests.Order.Shop;

namespace Crux.Placement.Tests.Order;

public sealed class ChangeOrderTests
{
    private static readonly Shop Changed = new()
    {
        Db = "/db new",
        Job = "/quit new",
        Web = "/web new",
        Proxy = "/proxy new",
    };

    // For each service, what the database, the job and web1 had reached when its first instance started.
    private static Dictionary<string, string> WatchStarts(SimulatedFlock flock)
    {
        var seen = new Dictionary<string, string>();
        foreach (var node in flock.Nodes)
            node.Starting += spec =>
                seen.TryAdd(
                    ServiceNames.ApiOf(spec.Instance),
                    $"{PhaseOf("db1")} {JobOf(flock).Succeeded} {PhaseOf("web1")}"
                );
        return seen;

        RolloutPhase PhaseOf(string service) => flock.Proctor.Intent.Rollouts[service].Record!.Current.Phase;
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(1)]
    [InlineData(16)]
    [InlineData(22)]
    public void Each_change_begins_when_the_one_before_it_has_ended_whenever_the_leader_changes(int newLeaderAt)
    {
        var flock = new Shop().Start();
        var starts = WatchStarts(flock);

        flock.Apply(Changed.Text);
        if (newLeaderAt >= 0)
        {
            flock.Run(newLeaderAt);
            flock.ReplaceProctor();
        }
        flock.RunUntil(() => StateOf(flock, "proxy1") == "2 done");

        Assert.Equal("Done False Rolling", starts["job1"]);
        Assert.Equal("Done True Rolling", starts["web1"]);
        Assert.Equal("Done True Done", starts["proxy1"]);
        Assert.Equal(2, JobOf(flock).Runs.Count);
    }

    [Fact]
    public void A_change_waits_for_an_indirect_dependency_through_services_that_do_not_change()
    {
        var flock = new Shop().Start();
        var starts = WatchStarts(flock);

        flock.Apply(new Shop { Db = Changed.Db, Proxy = Changed.Proxy }.Text);
        flock.Run(3);
        Assert.Equal("it waits for the update of db1 to end", RolloutOf(flock, "proxy1").WaitsFor);
        flock.RunUntil(() => StateOf(flock, "proxy1") == "2 done");

        Assert.Equal("Done True Done", starts["proxy1"]);
    }

    [Fact]
    public void Waiting_uses_up_no_deadline()
    {
        var shop = new Shop
        {
            DbLines = "watch 5m",
            JobLines = "deadline 20s",
            WebLines = "deadline 20s",
        };
        var flock = shop.Start();

        flock.Apply((shop with { Db = Changed.Db, Job = Changed.Job, Web = Changed.Web }).Text);
        flock.Run(280);
        Assert.Equal("2 rolling", StateOf(flock, "web1"));
        flock.Run(80);

        Assert.Equal(("2 done", ""), (StateOf(flock, "web1"), JobOf(flock).Runs[0].Failure));
    }

    [Fact]
    public void A_job_that_has_waited_still_ends_at_its_deadline()
    {
        var shop = new Shop { JobLines = "deadline 20s" };
        var flock = shop.Start();

        flock.Apply((shop with { Db = Changed.Db, Job = "/slow" }).Text);
        flock.Run(60);

        Assert.Equal("it did not finish within its deadline", JobOf(flock).Runs[0].Failure);
    }

    [Fact]
    public void A_failed_job_stalls_what_comes_after_it_at_once_and_reverts_nothing()
    {
        var flock = new Shop().Start();
        var pids = flock.Pids("web1");
        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));

        flock.Apply(Changed.Text);
        flock.RunUntil(() => JobOf(flock).Runs[0].Failure.Length > 0);
        flock.Run(1);
        Assert.Equal(("2 stalled", "2 stalled"), (StateOf(flock, "web1"), StateOf(flock, "proxy1")));
        Assert.Equal("it waits for the job job1 to succeed", RolloutOf(flock, "proxy1").WaitsFor);
        Assert.StartsWith("job1.0", JobOf(flock).Runs[0].FailedId, StringComparison.Ordinal);
        flock.Run(600);
        Assert.Equal("2 stalled", StateOf(flock, "web1"));
        Assert.Equal(pids, flock.Pids("web1"));

        flock.Nodes.ForEach(node => node.Crashes.Clear());
        flock.Write(IntentKeys.JobRequests + "job1", []);
        flock.RunUntil(() => StateOf(flock, "proxy1") == "2 done");
        Assert.Equal("2 done", StateOf(flock, "web1"));
    }

    [Theory]
    [InlineData("", 2, 3)]
    [InlineData("volume data", 1, 2)]
    public void A_stalled_service_is_restarted_in_its_old_version_one_instance_at_a_time(
        string line,
        int leastServing,
        int mostRunning
    )
    {
        var shop = new Shop { WebLines = line };
        var flock = shop.Start();
        flock.Nodes.ForEach(node => node.Crashes.Add("job1"));
        flock.Apply((shop with { Job = Changed.Job, Web = "/crash" }).Text);
        flock.RunUntil(() => StateOf(flock, "web1") == "2 stalled");
        var pids = flock.Pids("web1");
        flock.Invariant = () =>
        {
            Assert.InRange(flock.Serving("web1"), leastServing, mostRunning + 1);
            Assert.InRange(
                flock.Running("web1").Count(it => it.Status.Phase != InstancePhase.Stopping),
                1,
                mostRunning
            );
        };

        flock.Write(IntentKeys.Restarts + "web1", []);
        flock.Run(60);

        Assert.Empty(pids.Intersect(flock.Pids("web1")));
        Assert.Equal((2, "2 stalled"), (flock.Serving("web1"), StateOf(flock, "web1")));
    }

    [Fact]
    public void A_caller_keeps_the_old_password_while_the_change_of_its_database_is_refused()
    {
        const string Line = "env PASSWORD = \"${manifest.PASSWORD}\"";
        var flock = new SimulatedFlock(3);
        flock.Commit([
            SimulatedFlock.ManifestOf("db1", "PASSWORD=old"),
            SimulatedFlock.ManifestOf("app1", "PASSWORD=old"),
        ]);
        var list =
            $"run db1 {{ exec \"/db\"\n {Line}\n memory 64MiB }}\nrun app1 after db1 {{ exec \"/app\"\n {Line} }}";
        flock.Apply(list);
        flock.RunUntil(() => StateOf(flock, "app1") == "1 done");
        var pids = flock.Pids("app1");

        // As when proctor did not answer the apply's check.
        var change = SimulatedFlock.ChangeOf(flock.Proctor.Intent, SimulatedFlock.Body(list.Replace("64MiB", "64GiB")));
        flock.Commit([
            .. change.ToTransaction(allowsStop: false, default).Writes,
            SimulatedFlock.ManifestOf("db1", "PASSWORD=new"),
            SimulatedFlock.ManifestOf("app1", "PASSWORD=new"),
        ]);
        flock.Run(60);
        Assert.Equal(pids, flock.Pids("app1"));
        Assert.Equal("it waits for the update of db1, which was refused", RolloutOf(flock, "app1").WaitsFor);

        flock.Apply(list);
        flock.RunUntil(() => StateOf(flock, "app1") == "2 done");
    }

    [Fact]
    public void What_comes_after_a_reverted_change_stays_as_it_was_until_the_next_apply()
    {
        var flock = new Shop().Start();
        var pids = flock.Pids("web1");

        flock.Apply((Changed with { Db = "/crash" }).Text);
        flock.Run(400);
        Assert.Equal(("2 reverted", "2 stalled"), (StateOf(flock, "db1"), StateOf(flock, "web1")));
        Assert.Equal(
            "it did not start, because it comes after the update of db1, which was reverted",
            JobOf(flock).Runs[0].Failure
        );
        Assert.Equal(pids, flock.Pids("web1"));

        flock.Apply((Changed with { Job = "/quit newer" }).Text);
        flock.RunUntil(() => StateOf(flock, "proxy1") == "2 done");
    }

    [Fact]
    public void An_earlier_revert_of_a_dependency_holds_no_later_update_back()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply("run db1 { exec \"/db\" }\nrun web1 after db1");
        flock.RunUntil("done");
        flock.Apply("run db1 { exec \"/crash\" }\nrun web1 after db1");
        flock.Run(30);

        flock.Update(2);
        flock.RunUntil("done");

        Assert.Equal(("2 reverted", "2"), (StateOf(flock, "db1"), flock.Versions));
    }

    [Fact]
    public void After_a_change_of_its_settings_a_dependency_is_not_waited_for_while_it_is_only_watched()
    {
        const string Database = "run web1 {\nenv PASSWORD = \"${manifest.PASSWORD}\"\nwatch 1m\n}";
        var flock = new SimulatedFlock(3);
        flock.SetManifest("PASSWORD=old");
        flock.Apply($"{Database}\nrun app1 after web1 {{ exec \"/app\" }}");
        flock.RunUntil(() => StateOf(flock, "app1") == "1 done");
        var old = flock.Pids("web1");
        foreach (var node in flock.Nodes)
            node.Starting += spec => Assert.True(spec.Instance != "app1_0" || !flock.Pids("web1").Intersect(old).Any());

        flock.SetManifest("PASSWORD=new");
        flock.Apply($"{Database}\nrun app1 after web1 {{ exec \"/app\" \"new\" }}");
        flock.RunUntil(() => StateOf(flock, "app1") == "2 done");

        Assert.Equal("2 rolling", StateOf(flock, "web1"));
    }

    [Fact]
    public void A_wait_with_a_limit_ends_if_the_new_version_of_the_other_service_does_not_get_ready()
    {
        var flock = new Shop().Start();

        flock.Apply(new Shop { Web = "/hang", Proxy = Changed.Proxy }.Text);
        flock.Run(25);
        Assert.Equal("2 rolling", StateOf(flock, "proxy1"));
        flock.Run(30);

        Assert.Equal("2 done", StateOf(flock, "proxy1"));
    }

    [Theory]
    [InlineData("x2", "")]
    [InlineData("", "exclusive")]
    public void A_lost_instance_is_replaced_while_its_dependency_is_down_also_by_a_new_leader(string count, string line)
    {
        var flock = new SimulatedFlock(3);
        flock.Apply(
            $"run cache1 {{\nexec \"/cache\"\nvolume data\n}}\nrun web1 {count} after cache1 prefer near cache1 {{ {line} }}"
        );
        flock.RunUntil("done");
        var (node, serving) = (flock.Running("cache1")[0].Node, flock.Serving("web1"));
        Assert.Contains(flock.Running("web1"), it => it.Node == node);

        node.PowerOff();
        flock.ReplaceProctor();
        flock.Run(400);

        Assert.Equal((0, serving), (flock.Serving("cache1"), flock.Serving("web1")));
    }

    [Theory]
    [InlineData(2, "")]
    [InlineData(1, "exclusive")]
    public void While_a_rollout_waits_a_lost_instance_is_replaced_by_the_old_version(int count, string line)
    {
        var shop = new Shop { WebCount = count, WebLines = line };
        var flock = shop.Start();
        flock.Apply((shop with { Job = "/crash", Web = "/newer" }).Text);
        flock.Run(20);

        flock.Running("web1")[0].Node.PowerOff();
        flock.Run(120);

        var programs = flock.Nodes.SelectMany(node => node.Programs).Select(it => it.Program);
        Assert.Equal((count, false), (flock.Serving("web1"), programs.Contains("/newer")));
    }

    [Fact]
    public void A_service_that_was_stopped_waits_for_its_dependency_again()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply("run db1 { exec \"/db\" }\nrun web1 after db1");
        flock.RunUntil("done");
        flock.Apply("run db1 x0 { exec \"/db\" }\nrun web1 x0 after db1");
        flock.Run(10);

        flock.Apply("run db1 x0 { exec \"/db\" }\nrun web1 after db1");
        flock.Run(30);

        Assert.Empty(flock.Running("web1"));
    }
}
