using System.Text;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Load;

/// <summary>Proctor with a service that sleeps.</summary>
public sealed class SleepTests
{
    private const string Sleeps = "sleep after 10s";

    /// <summary>It ends the service's block, and leaves that of the volume to be ended.</summary>
    private const string Named = "mount files\n}\nvolume files {\nsnapshot never";

    [Theory]
    [InlineData("", "", 1)]
    [InlineData("x2", "", 2)]
    [InlineData("", "volume data", 1)]
    [InlineData("", "exclusive", 1)]
    [InlineData("max 3", "scale by requests 10", 1)]
    public void It_sleeps_without_trouble_and_a_request_wakes_it_and_keeps_it_awake(
        string limits,
        string lines,
        int awake
    )
    {
        var site = Asleep(limits, lines);
        Assert.Empty(site.Troubles);

        site.Open = 1;
        site.Flock.Run(3);
        var pids = site.Flock.Pids("web1");
        site.Flock.Run(60);

        Assert.Equal((awake, false), (site.Serving, site.Web.Load.Asleep));
        Assert.Equal(pids, site.Flock.Pids("web1"));
    }

    [Fact]
    public void It_wakes_on_the_node_that_keeps_its_files_also_under_a_new_leader()
    {
        var site = new LoadedFlock("where name == \"n3\"", Sleeps);
        site.Flock.Apply(LoadedFlock.ListOf("", Sleeps));
        site.Flock.Run(20);

        site.Flock.ReplaceProctor();
        site.Flock.Run(30);
        Assert.True(site.Web.Load.Asleep);
        Assert.Equal(["n3"], site.Flock.Nodes.Where(node => node.Dean.Needed.Any()).Select(node => node.Name));

        site.Open = 1;
        site.Flock.Run(3);
        Assert.Equal("n3", site.Flock.Where("web1"));
    }

    [Fact]
    public void It_wakes_elsewhere_if_its_node_is_lost()
    {
        var site = new LoadedFlock("where name != \"n1\"", Sleeps);
        var node = site.Flock.Running("web1")[0].Node;
        site.Flock.Run(20);

        node.PowerOff();
        site.Flock.Run(1);
        site.Open = 1;
        site.Flock.Run(20);

        Assert.Equal(1, site.Serving);
    }

    [Fact]
    public void It_stays_awake_while_an_ingress_node_does_not_count()
    {
        var site = new LoadedFlock("", Sleeps);

        site.Silent.Add(site.Flock.Nodes[0]);
        site.Flock.Run(60);

        Assert.Equal(1, site.Serving);
    }

    [Fact]
    public void It_stays_awake_with_its_volume_on_a_draining_node_where_it_could_not_start_again()
    {
        var site = new LoadedFlock("where name == \"n2\"", $"{Sleeps}\nvolume data");

        site.Flock.Write(Intent.IntentKeys.Drains + site.Flock.Nodes[1].Id, "n2"u8.ToArray());
        site.Flock.Run(60);

        Assert.Equal(1, site.Serving);
    }

    [Theory]
    [InlineData("", "volume data")]
    [InlineData("x2", "volume data")]
    [InlineData("", Named)]
    public void It_wakes_where_its_volume_is_although_that_node_was_drained_meanwhile(string limits, string lines)
    {
        var site = Asleep(limits, lines);
        foreach (var node in site.Flock.Nodes.Where(node => node.Volumes.Count > 0))
            site.Flock.Write(Intent.IntentKeys.Drains + node.Id, Encoding.UTF8.GetBytes(node.Name));
        site.Flock.Run(5);
        Assert.True(site.Web.Load.Asleep);

        site.Open = 1;
        site.Flock.Run(3);
        var pids = site.Flock.Pids("web1");
        site.Flock.Run(30);

        Assert.Equal(limits == "" ? 1 : 2, site.Serving);
        Assert.Equal(pids, site.Flock.Pids("web1"));
        Assert.Equal("", site.Flock.Proctor.Intent.Counts["web1"].WakeProblem);
    }

    [Theory]
    [InlineData("volume data")]
    [InlineData(Named)]
    public void Its_volume_is_unused_only_when_no_request_would_start_it(string lines)
    {
        var site = Asleep("", lines);
        Assert.Equal("asleep", StateOfVolume());

        site.Flock.Apply(LoadedFlock.ListOf("x0", $"{Sleeps}\n{lines}"));
        site.Flock.Run(5);
        Assert.Equal("unused", StateOfVolume());

        string StateOfVolume() =>
            Assert.Single(StateView.Of(site.Flock.Proctor.Snapshot, new() { IncludeVolumes = true }).Volumes).State;
    }

    [Fact]
    public void The_loss_of_its_volume_counts_while_it_is_asleep()
    {
        var site = Asleep("where name == \"n2\"", "volume data");

        var loss = site.Flock.Preview(new() { EachNode = true }).Losses.Single(it => it.Node == "n2");

        Assert.Contains(loss.Down, part => part is { Kind: "service", Name: "web1" });
    }

    [Fact]
    public void One_that_cannot_start_tells_the_ingress_why_and_is_a_trouble_until_it_serves()
    {
        var site = Asleep();
        site.Flock.Nodes.ForEach(node => node.Crashes.Add("web1"));

        site.Open = 1;
        site.Flock.Run(8);
        site.Open = 0;
        Assert.Matches("web1.0 on n. .*crash", site.Flock.Proctor.Intent.Counts["web1"].WakeProblem);
        site.Flock.Run(60);
        Assert.True(Assert.Single(site.Troubles) is { Kind: "service-short", Down: true, Changing: false });

        site.Flock.Nodes.ForEach(node => node.Crashes.Clear());
        site.Flock.RunUntil(() => site.Web.Load.Asleep);
        site.Flock.Run(2);
        Assert.Equal("", site.Flock.Proctor.Intent.Counts["web1"].WakeProblem);
    }

    [Fact]
    public void One_whose_start_hangs_has_no_excuse_once_a_request_has_waited_for_most_of_a_minute()
    {
        var site = Asleep();
        site.Flock.Nodes.ForEach(node => node.FailsChecks.Add("web1"));

        site.Open = 1;
        site.Flock.Run(20);
        site.Open = 0;
        Assert.True(Assert.Single(site.Troubles).Changing);
        site.Flock.Run(35);

        Assert.True(Assert.Single(site.Troubles) is { Kind: "service-short", Down: true, Changing: false });
    }

    [Theory]
    [InlineData("web", "done", "2")]
    [InlineData("crash", "reverted", "1")]
    public void An_update_wakes_it_to_try_the_new_version(string program, string end, string version)
    {
        var site = Asleep();

        site.Flock.Update(2, program);
        site.Flock.RunUntil("rolling");
        site.Flock.RunUntil(end);
        site.Flock.RunUntil(() => site.Web.Load.Asleep);
        site.Flock.Run(5);
        site.Open = 1;
        site.Flock.Run(3);

        Assert.Equal(version, site.Flock.Versions);
    }

    [Fact]
    public void Without_the_line_it_runs_again_and_with_a_count_of_0_no_request_starts_it()
    {
        var site = Asleep();

        site.Flock.Apply(LoadedFlock.ListOf("", ""));
        site.Flock.Run(3);
        Assert.Equal(1, site.Serving);

        site.Open = 1;
        site.Flock.Apply(LoadedFlock.ListOf("x0", Sleeps));
        site.Flock.Run(10);
        Assert.Equal(0, site.Serving);
    }

    [Theory]
    [InlineData("{\nnetwork private\nuses web1 as web", "has a name for 'web1'")]
    [InlineData("after web1 {", "starts after 'web1'")]
    [InlineData("on nodes(web1) {", "needs the nodes of 'web1'")]
    [InlineData("{\nport p\nroute \"b.example\" {\nask web1 \"/ok\"\n}", "asks 'web1'")]
    public void What_another_service_needs_is_refused_whichever_list_comes_first(string rest, string message)
    {
        var sleeper = AppliedList.Of(SimulatedFlock.Body(LoadedFlock.ListOf("", Sleeps)));
        var caller = AppliedList.Of(new(SimulatedFlock.Body($"run job1 {rest}\nexec \"/job\"\n}}")) { Name = "other" });

        Assert.Null(caller.Problem);
        Assert.Contains(message, new IntentSnapshot().With(sleeper).FindConflict(caller));
        Assert.Contains(message, new IntentSnapshot().With(caller).FindConflict(sleeper));
    }

    private static LoadedFlock Asleep(string limits = "", string lines = "")
    {
        var site = new LoadedFlock(limits, $"{Sleeps}\n{lines}");
        site.Flock.Run(8);
        Assert.NotEqual(0, site.Serving);
        site.Flock.Run(8);
        Assert.Equal((0, true), (site.Flock.Running("web1").Count, site.Web.Load.Asleep));
        return site;
    }
}
