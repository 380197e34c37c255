using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Snapshots;
using Crux.Monitoring.Alerts.Rules;
using Crux.Placement.Tests.Simulation;
using Google.Protobuf;

namespace Crux.Placement.Tests.GoingBack;

/// <summary>A new image that has written to its storage is neither reverted nor stopped.</summary>
public sealed class HaltTests
{
    private const string Named = "mount files at \"/data\"";

    [Theory]
    [InlineData("volume data at \"/data\"", "")]
    [InlineData("mount \"/srv/db\" at \"/data\"", "")]
    [InlineData(Named, "volume files\n")]
    public void One_that_converts_its_files_and_exits_halts_the_rollout_and_names_the_ways_on(
        string storage,
        string others
    )
    {
        var site = new ConvertingFlock(storage, others: others);
        site.Deploy(2, "crash");
        site.Flock.RunUntil("halted");
        site.Flock.ReplaceProctor();
        site.Flock.Run(400);

        Assert.Equal(("halted", "2"), (site.Flock.Rollout.State, site.Images));
        Assert.Matches(
            "does not stay up: exit code 3; it is not reverted, because the new image has written",
            site.Halt!.Text
        );
        Assert.Matches("corrected version.*update resume web1.*revert web1 --older-image.*snapshot", site.Halt.Advice);
        Assert.Equal(AlertKinds.ShortGrace, AlertKinds.GraceOf(new() { Kind = site.Halt.Kind }));
        Assert.True(
            new HistoryBook(site.Flock.Proctor.Intent, "shop", SimulatedFlock.Signatures, _ => "").Revisions[^1].Failed
        );
    }

    [Fact]
    public void One_that_needs_240_seconds_is_stalled_at_its_deadline_and_then_finishes()
    {
        var site = new ConvertingFlock();
        site.Flock.Nodes.ForEach(node => node.FailsChecks.Add("web1"));
        site.Deploy(2, "web");
        site.Flock.RunUntil(() => site.Images == "2" && site.Flock.Pids("web1").Count == 1);
        var pids = site.Flock.Pids("web1");
        site.Flock.Run(240);

        Assert.Equal("stalled", site.Flock.Rollout.State);
        Assert.Contains("is starting; it is not reverted", site.Halt!.Text);

        site.Flock.Nodes.ForEach(node => node.FailsChecks.Clear());
        site.Flock.RunUntil("done");
        Assert.Equal(pids, site.Flock.Pids("web1"));
        Assert.Null(site.Halt);
        Assert.Empty(site.Versions.Record!.Writers);
    }

    [Theory]
    [InlineData("crash")]
    [InlineData("hang")]
    public void One_that_has_written_nothing_is_reverted(string program)
    {
        var site = new ConvertingFlock { Writes = _ => false };
        site.Deploy(2, program);
        site.Flock.RunUntil("reverted");

        Assert.Equal(("1", 1), (site.Images, site.Flock.Serving("web1")));
    }

    [Fact]
    public void One_that_writes_only_when_the_revert_stops_it_is_started_again()
    {
        var site = new ConvertingFlock { Writes = status => status.Phase == InstancePhase.Stopped };
        site.Deploy(2, "hang");
        site.Flock.RunUntil("reverting");
        site.Flock.RunUntil("halted");
        site.Flock.Run(30);

        Assert.Equal(("halted", "2"), (site.Flock.Rollout.State, site.Images));
    }

    [Fact]
    public void Nothing_is_reverted_while_its_node_has_not_looked_or_after_that_was_lost()
    {
        var site = new ConvertingFlock();
        var node = site.Flock.Running("web1")[0].Node;
        node.FindStorageChange = (_, _) => StorageChange.Unknown;
        site.Deploy(2, "crash");
        site.Flock.Run(200);
        Assert.Equal(("stalled", "2"), (site.Flock.Rollout.State, site.Images));

        node.PowerOff();
        site.Flock.RunUntil("halted");
    }

    [Theory]
    [InlineData(1, "volume data at \"/data\"", "")]
    [InlineData(2, "mount \"/srv/db\" at \"/data\" shared", "")]
    [InlineData(2, Named, $"volume files\nrun worker1 {{\n image \"w\"\n exec \"/w\"\n {Named}\n}}\n")]
    public void Changed_settings_and_shared_storage_are_reverted(int image, string storage, string others)
    {
        var site = new ConvertingFlock(storage, others: others);
        site.Deploy(image, "crash");
        site.Flock.RunUntil("reverted");

        Assert.Equal(("1", 1), (site.Images, site.Flock.Serving("web1")));
    }

    [Fact]
    public void A_correction_that_fails_too_does_not_go_back_and_one_that_works_ends_the_halt()
    {
        var site = new ConvertingFlock();
        site.Deploy(2, "crash");
        site.Flock.RunUntil("halted");
        site.Writes = _ => false;

        site.Deploy(3, "crash");
        site.Flock.RunUntil(() => site.Flock.Rollout is { State: "halted", Summary.Number: 3 });
        site.Deploy(4, "web");
        site.Flock.RunUntil("done");

        Assert.Equal("4", site.Images);
    }

    [Fact]
    public void The_other_replicas_keep_the_old_image_and_a_resume_goes_on()
    {
        var site = new ConvertingFlock(head: "x3");
        var node = site.Flock.Running("web1").Single(it => it.Status.Index == 0).Node;
        node.Starting += _ => node.Crashes.Add("web1");
        site.Deploy(2, "web");
        site.Flock.RunUntil("halted");
        site.Flock.Write(IntentKeys.Restarts + "web1", []);
        site.Flock.Run(30);
        node.Crashes.Clear();
        site.Flock.Run(60);
        Assert.Equal(("halted", "112"), (site.Flock.Rollout.State, site.Images));

        Assert.Null(site.Flock.Control("resume"));
        site.Flock.RunUntil("done");
        Assert.Equal(("222", ""), (site.Images, site.Flock.Rollout.Summary.Reason));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_revert_and_an_apply_of_the_old_file_need_the_flag_and_then_happen(bool applies)
    {
        var site = new ConvertingFlock();
        site.Deploy(2, "crash");
        site.Flock.RunUntil("halted");
        Assert.True(site.Versions.RevertsToOlderImage);
        Assert.Equal(
            Objection.OlderImage,
            Assert.Single(site.Flock.Preview(new() { List = site.Body(1, "web") }).Objections).Flag
        );
        Assert.Empty(site.Flock.Preview(new() { List = site.Body(3, "web") }).Objections);

        site.RestoreFiles();
        var record = site.Versions.Record!.Clone();
        Assert.Null(
            record.Control(
                new()
                {
                    Service = "web1",
                    Action = "revert",
                    OlderImage = true,
                }
            )
        );
        if (applies)
            site.Deploy(1, "web");
        else
            site.Flock.Write(IntentKeys.Rollouts + "web1", record.ToByteArray());
        site.Flock.RunUntil(applies ? "done" : "reverted");

        Assert.Equal(("1", 1), (site.Images, site.Flock.Serving("web1")));
    }

    [Fact]
    public void The_old_image_needs_the_flag_under_a_new_name_and_after_a_deletion_too()
    {
        var site = new ConvertingFlock();
        site.Deploy(2, "crash");
        site.Flock.RunUntil("halted");
        var renamed = site.Body(1, "web");
        renamed.Source = renamed.Source.Replace("web1", "main1");
        renamed.Artifacts[0].Instance = "main1_0";
        Assert.Contains(Objection.OlderImage, FlagsOf(renamed));

        site.Flock.Apply("run other1 { exec \"/other\" }");
        site.Flock.Run(120);

        Assert.DoesNotContain("web1", site.Flock.Proctor.Intent.Rollouts.Keys);
        Assert.Contains(Objection.OlderImage, FlagsOf(site.Body(1, "web")));
        Assert.DoesNotContain(Objection.OlderImage, FlagsOf(site.Body(3, "web")));

        List<string> FlagsOf(ListBody body) =>
            [.. site.Flock.Preview(new() { List = body }).Objections.Select(it => it.Flag)];
    }

    [Fact]
    public void After_a_rollout_only_the_way_back_needs_the_flag_and_the_next_one_starts_afresh()
    {
        var site = new ConvertingFlock();
        site.Deploy(2, "web");
        site.Flock.RunUntil(() => site.Flock.Rollout is { State: "done", Summary.Number: 2 });
        Assert.True(site.Versions.RevertsToOlderImage);
        Assert.Equal([Objection.OlderImage], ListFlags(1));

        site.RestoreFiles();
        site.Deploy(3, "crash");
        site.Flock.RunUntil("reverted");
        Assert.Empty(ListFlags(2));

        site.Deploy(1, "web");
        site.Flock.RunUntil("done");
        Assert.Empty(ListFlags(2));

        IEnumerable<string> ListFlags(int image) =>
            site
                .Flock.Preview(new() { List = site.Body(image, "web"), RollbackTo = 1 })
                .Objections.Select(it => it.Flag);
    }
}
