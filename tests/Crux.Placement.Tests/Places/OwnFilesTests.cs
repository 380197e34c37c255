using Crux.Intent;
using Crux.Placement.Tests.Load;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Places;

/// <summary>Which instance gets the files that a container has written outside its volumes.</summary>
public sealed class OwnFilesTests
{
    [Fact]
    public void They_stay_through_a_restart_and_a_stop_and_go_with_an_update_and_with_the_list()
    {
        var site = new ComposeFlock("");
        var host = site.Host.Name;
        site.Restart();
        Assert.Equal($"{host}:2", site.Layers);

        site.Apply("", "x0");
        site.Flock.ReplaceProctor();
        site.Flock.Run(60);
        site.Apply("");
        Assert.Equal($"{host}:3", site.Layers);

        site.Apply("env A = 1");
        Assert.Equal($"{host}:1", site.Layers);
        site.Flock.Write(IntentKeys.Lists + "shop", null);
        site.Flock.Run(5);
        Assert.Equal("", site.Layers);
    }

    [Fact]
    public void They_stay_through_a_sleep()
    {
        const string Sleeps = "sleep after 10s";
        var site = new LoadedFlock("", Sleeps) { Open = 1 };
        site.Flock.RunContainers(LoadedFlock.ListOf("", $"image\nlike docker\n{Sleeps}"));

        site.Open = 0;
        site.Flock.Run(40);
        Assert.True(site.Web.Load.Asleep);
        site.Open = 1;
        site.Flock.Run(5);

        Assert.Equal((1, 2), (site.Serving, Assert.Single(site.Flock.Nodes.SelectMany(node => node.Layers.Values))));
    }

    [Fact]
    public void Each_replica_keeps_its_own_and_the_others_serve_meanwhile()
    {
        var site = new ComposeFlock("", "x3");
        site.Flock.Invariant = () => Assert.InRange(site.Flock.Serving("web1"), 2, 3);

        site.Restart();
        Assert.Equal("n1:2 n2:2 n3:2", site.Layers);

        site.Flock.Invariant = () => { };
        site.Apply("", "x1");
        Assert.Matches("^n.:2$", site.Layers);
    }

    [Theory]
    [InlineData("start-first")]
    [InlineData("read-only")]
    public void A_container_that_says_start_first_or_has_no_files_is_restarted_without_a_gap(string line)
    {
        var site = new ComposeFlock(line);
        site.Flock.Invariant = () => Assert.NotEqual(0, site.Flock.Serving("web1"));

        site.Restart();

        Assert.Equal((2, $"{site.Host.Name}:1"), (site.Starts, site.Layers));
    }

    [Fact]
    public void A_refused_restart_loses_none()
    {
        var site = new ComposeFlock("", "where name == \"n2\"");
        site.Host.Refusal = "The disk is full.";
        site.Restart();
        site.Flock.Nodes[1].Refusal = "";
        site.Flock.Run(120);

        Assert.Equal((1, "n2:2"), (site.Flock.Serving("web1"), site.Layers));
    }
}
