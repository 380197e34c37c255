using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Google.Protobuf;

namespace Crux.Placement.Tests.NamedVolumes;

public sealed class SharingTests
{
    private const string Database = "volume data\nrun db1 { exec \"/db\"\n mount data }";

    [Fact]
    public void Services_replicas_and_jobs_that_share_a_volume_run_on_its_node_and_have_lives_of_their_own()
    {
        var world = new SharingFlock();
        var (flock, home) = (world.Flock, world.NodeOf("app1"));
        Assert.Equal("db1.0.pgdata shop.0.static shop.0.uploads worker1.0.scratch worker1.1.scratch", world.Ids);
        Assert.Equal([home, home], [world.NodeOf("worker1"), world.NodeOf("nginx1")]);
        Assert.NotEqual(home, world.NodeOf("db1"));
        Assert.Equal(["app1", "nginx1", "worker1"], world.States.Single(it => it.Id == "shop.0.uploads").Users);
        List<int> others = [.. flock.Pids("nginx1"), .. flock.Pids("worker1")];
        var app = flock.Pids("app1");

        world.Apply(SharingFlock.Shop.Replace("/app", "/app2"));

        Assert.Equal(1, flock.Serving("app1"));
        Assert.NotEqual(app, flock.Pids("app1"));
        Assert.Equal(others, [.. flock.Pids("nginx1"), .. flock.Pids("worker1")]);
        Assert.InRange(flock.Proctor.Work.Plans, 10, 600);
        var before = (flock.Proctor.Work, flock.Store.Revision);
        flock.Run(60);
        Assert.Equal(before, (flock.Proctor.Work, flock.Store.Revision));
    }

    [Fact]
    public void The_plan_shows_one_node_for_all_users_and_the_rules_of_each_count()
    {
        const string List = """
            volume files
            run a1 x2 { exec "/a"
              mount files }
            run b1 where name != "n1" { exec "/b"
              mount files }
            every "0 3 * * *" run c1 where name != "n2" { exec "/quit"
              mount files }
            """;
        var world = new SharingFlock("run other1 { exec \"/other\" }");
        var steps = world.Flock.Preview(new() { List = SimulatedFlock.Body(List) }).Services.SelectMany(it => it.Steps);
        Assert.Equal(["n3", "n3", "n3"], steps.Where(it => it.Action == "start").Select(it => it.To));

        world.Apply(List, Objection.RemoveOrphans);

        Assert.Equal("n3 n3 n3", $"{world.Flock.Where("a1")} {world.Flock.Where("b1")}");
    }

    [Fact]
    public void No_data_is_created_where_one_of_the_users_could_never_run()
    {
        var world = new SharingFlock(
            """
            volume files
            run a1 where name == "n1" { exec "/a"
              mount files }
            run b1 where name == "n2" { exec "/b"
              mount files }
            """
        );

        Assert.Equal("", world.Ids + world.Flock.Where("a1") + world.Flock.Where("b1"));
        Assert.Contains("no node can take all that share the volume files", $"{world.Flock.State}");
    }

    [Fact]
    public void A_node_that_refuses_the_first_user_does_not_keep_the_volume()
    {
        var world = new SharingFlock("run other1 x3 { exec \"/other\" }");
        world.Nodes[0].Lacks.Add("/quit");

        world.Apply(
            SharingFlock
                .Shop.Replace("run db1", "run db1 where name == \"n3\"")
                .Replace("run app1", "run app1 prefer name == \"n1\""),
            Objection.RemoveOrphans
        );

        Assert.NotEqual("n1", world.NodeOf("nginx1").Name);
        Assert.Equal(2, world.Flock.Serving("worker1"));
    }

    [Theory]
    [InlineData("", "mount data", 1)]
    [InlineData("", "mount data shared", 2)]
    [InlineData("", "mount data read-only", 2)]
    [InlineData("x2", "mount data", 3)]
    public void An_update_overlaps_only_where_several_writers_are_known_to_be_safe(string count, string line, int peak)
    {
        var list = $"volume data\nrun db1 {count} {{ exec \"/db\"\n {line} }}";
        var world = new SharingFlock(list);
        var pids = world.Flock.Pids("db1");
        world.NodeOf("db1").IgnoresStop = true;
        world.Apply(list.Replace("/db", "/db2"));
        world.NodeOf("db1").IgnoresStop = false;
        world.Flock.Run(60);

        Assert.Empty(pids.Intersect(world.Flock.Pids("db1")));
        Assert.InRange(world.Peaks["db1"], peak, peak == 3 ? 4 : peak);
    }

    [Theory]
    [InlineData("runs")]
    [InlineData("is stopped")]
    [InlineData("was deleted")]
    public void One_writer_does_not_become_two_until_its_mount_says_shared(string state)
    {
        var world = new SharingFlock(Database);
        if (state == "is stopped")
            world.Apply(Database.Replace("db1", "db1 x0"));
        else if (state == "was deleted")
            world.Delete();

        var objection = Assert.Single(world.Objections(Database.Replace("db1", "db1 x2")));
        Assert.Equal("", objection.Flag);
        Assert.Contains("add 'shared'", objection.Text);

        world.Apply(Database.Replace("db1", "db1 x2").Replace("mount data", "mount data shared"));
        Assert.Equal(2, world.Flock.Serving("db1"));
        Assert.Single(world.Objections(Database.Replace("db1", "db1 x2")));
    }

    [Fact]
    public void Adding_shared_restarts_nothing_and_replicas_from_the_start_may_shrink_and_grow()
    {
        var world = new SharingFlock();
        var pids = world.Flock.Pids("app1");

        world.Apply(
            SharingFlock
                .Shop.Replace("mount static\n  mount uploads }", "mount static shared\n  mount uploads shared }")
                .Replace("x2", "x1")
        );
        Assert.Equal(pids, world.Flock.Pids("app1"));
        Assert.DoesNotContain(world.Objections(SharingFlock.Shop), it => it.Text.Contains("'shared'"));
    }

    [Fact]
    public void A_count_from_a_manifest_starts_no_second_writer()
    {
        var list = Database.Replace("db1", "web1 x(manifest.copies)");
        var world = new SharingFlock("run other1 { exec \"/other\" }");
        world.Flock.SetManifest("copies=1");
        world.Apply(list, Objection.RemoveOrphans);

        world.Flock.SetManifest("copies=2");
        world.Flock.Run(60);

        Assert.Equal((1, 1), (world.Flock.Serving("web1"), world.Peaks["web1"]));
        Assert.Contains("'shared' on its mount of data", $"{world.Flock.State}".Replace("\\u0027", "'"));
    }

    [Fact]
    public void A_renamed_service_keeps_the_data_and_starts_only_when_the_old_one_has_exited()
    {
        var world = new SharingFlock(Database);
        var home = world.NodeOf("db1");
        home.IgnoresStop = true;

        world.Apply(Database.Replace("db1", "postgres1"), Objection.RemoveOrphans);
        Assert.Equal("", world.Flock.Where("postgres1"));
        home.IgnoresStop = false;
        world.Flock.Run(10);

        Assert.Equal((home.Name, "db1.0.data"), (world.Flock.Where("postgres1"), world.Ids));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("store")]
    public void A_deleted_list_finds_its_volumes_again_also_under_another_name(string name)
    {
        var world = new SharingFlock();
        var (ids, home) = (world.Ids, world.NodeOf("app1"));
        world.Delete();

        Assert.Empty(world.Objections(SharingFlock.Shop, name));
        world.Flock.Apply(SharingFlock.Shop, name: name);
        world.Flock.Run(60);

        Assert.Equal((ids, home), (world.Ids, world.NodeOf("nginx1")));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_mistyped_name_is_refused_and_gives_no_empty_volume(bool isDeleted)
    {
        var world = new SharingFlock();
        if (isDeleted)
            world.Delete();

        var objections = world.Objections(SharingFlock.Shop.Replace("uploads", "upload"));

        Assert.Contains(objections, it =>
            it is { Service: "app1", Flag: Objection.SwitchVolumes } && it.Text.Contains("shop.0.uploads")
        );
    }

    [Theory]
    [InlineData("backup1", "")]
    [InlineData("archive1", " of backup1")]
    public void The_volumes_of_a_main_service_and_its_sidecar_are_taken_over_in_place(string name, string origin)
    {
        var world = new SharingFlock(
            """
            run backup1 { exec "/backup"
              volume files
              volume cache }
            run web2 beside backup1 { exec "/web"
              volume files of backup1
              volume cache of backup1 }
            """
        );
        var home = world.NodeOf("web2");
        var list = $$"""
            volume files{{origin}}
            volume cache{{origin}}
            run {{name}} { exec "/backup"
              mount files }
            run web2 { exec "/web"
              mount files
              mount cache }
            """;

        world.Apply(list, Objection.RemoveOrphans);
        Assert.Equal(
            ("backup1.0.cache backup1.0.files", home, home),
            (world.Ids, world.NodeOf(name), world.NodeOf("web2"))
        );
        var pids = world.Flock.Pids("web2");
        world.Apply(list.Replace("/backup", "/backup2"));
        Assert.Equal(pids, world.Flock.Pids("web2"));
    }

    [Fact]
    public void A_sidecar_s_volume_binds_its_main_service_which_then_stops_first()
    {
        const string List =
            "volume data\nrun vpn1 { exec \"/vpn\" }\nrun app1 beside vpn1 { exec \"/app\"\n mount data }";
        var world = new SharingFlock(List);
        var home = world.NodeOf("app1");
        world.Flock.Write(IntentKeys.Drains + home.Id, []);
        world.Flock.Run(30);
        Assert.Equal(home, world.NodeOf("vpn1"));
        world.Flock.Write(IntentKeys.Drains + home.Id, null);

        world.Apply(List.Replace("/vpn", "/vpn2"));

        Assert.Equal((home, 1), (world.NodeOf("app1"), world.Peaks["app1"]));
        Assert.Single(world.Objections(List.Replace("run vpn1", "run vpn1 x2")));
    }

    [Fact]
    public void A_service_that_would_need_two_nodes_is_refused_with_the_move_that_helps()
    {
        var world = new SharingFlock();
        var list =
            SharingFlock.Shop + "\nrun backup1 { exec \"/backup\"\n mount uploads read-only\n mount pgdata read-only }";
        var home = world.NodeOf("app1");
        Assert.Contains($"crux volume move db1.0.pgdata --to {home.Name}", Assert.Single(world.Objections(list)).Text);

        world.Move("db1.0", home.Name);
        Assert.Equal("Done", world.Finish());
        world.Apply(list);

        Assert.Equal(home, world.NodeOf("backup1"));
    }

    [Fact]
    public void Two_lists_cannot_share_a_volume()
    {
        var world = new SharingFlock(Database);

        var objections = world.Objections("volume data of db1\nrun spy1 { exec \"/spy\"\n mount data }", name: "other");

        Assert.Contains("Two lists can't share a volume", Assert.Single(objections).Text);
    }

    [Fact]
    public void The_users_wait_for_a_dead_node_and_start_empty_only_when_the_volumes_are_given_up()
    {
        var world = new SharingFlock(
            SharingFlock
                .Shop.Replace("volume scratch", "")
                .Replace("mount static }", "mount static\n rerun on change }"),
            nodes: 5
        );
        var home = world.NodeOf("app1");
        home.PowerOff();
        world.Flock.Run(200);
        Assert.Equal("", world.Flock.Where("app1") + world.Flock.Where("worker1") + world.Flock.Where("nginx1"));
        Assert.Contains($"binds it to {home.Name}, which is away", $"{world.Flock.State}");

        world.Forget("shop.0");
        world.Flock.Commit([
            new(IntentKeys.Volumes + "shop.0.static", null),
            new(IntentKeys.Volumes + "shop.0.uploads", null),
        ]);
        world.Flock.Run(60);
        var next = world.NodeOf("nginx1");
        Assert.Equal(2, world.Flock.Proctor.Intent.Jobs["migrate1"].Runs.Count);

        // Its stored share starts them on the old copy, until proctor says otherwise.
        world.Flock.Invariant = () => { };
        home.PowerOn();
        world.Flock.Run(30);
        Assert.Equal([next, next], [world.NodeOf("app1"), world.NodeOf("worker1")]);
        Assert.Equal(2, world.States.Count(it => it.State == "orphaned"));
    }

    [Fact]
    public void A_job_stops_when_its_copy_is_no_longer_the_volume_and_runs_again_on_the_one_that_is()
    {
        var world = new SharingFlock("volume files\nonce fill1 { exec \"/fill\"\n mount files }");
        var home = world.NodeOf("fill1");
        var next = world.Nodes.First(node => node != home);
        world.Flock.Invariant = () => { };

        // As 'crux volume restore --lost' does it, while the old node is only cut off.
        home.IsConnected = false;
        world.Flock.Run(5);
        next.Volumes.Add("fill1.0.files");
        var binding = world.Flock.Proctor.Intent.Volumes["fill1.0.files"].Clone();
        binding.NodeId = ByteString.CopyFrom(next.Id.ToArray());
        binding.Node = next.Name;
        world.Flock.Write(IntentKeys.Volumes + "fill1.0.files", binding.ToByteArray());
        home.IsConnected = true;
        world.Flock.Run(60);

        Assert.Equal(next.Name, world.Flock.Where("fill1"));
    }

    [Fact]
    public void One_objection_names_all_volumes_that_would_get_a_second_writer()
    {
        var objections = new SharingFlock().Objections(SharingFlock.Shop.Replace("run app1", "run app1 x2"));

        Assert.Contains("would write to the volumes static, uploads at once", Assert.Single(objections).Text);
    }
}
