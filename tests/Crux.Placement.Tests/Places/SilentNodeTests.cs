using Crux.Scheduling.Dean;
using Crux.Scheduling.Places;

namespace Crux.Placement.Tests.Places;

/// <summary>A single worker, and a single service with a fixed port, wait for their node.</summary>
public sealed class SilentNodeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_worker_never_runs_twice_in_an_update_a_drain_or_a_short_cut(bool wasLeader)
    {
        var site = new ComposeFlock(ComposeFlock.Worker);
        site.ForbidOverlap();
        site.Apply($"{ComposeFlock.Worker}\nenv A = 1");
        site.Drain(site.Host);
        site.Flock.Run(20);
        var (host, pids) = (site.Host, site.Flock.Pids("web1"));

        host.IsConnected = false;
        if (wasLeader)
            site.Flock.ReplaceProctor();
        site.Flock.Run(25);
        Assert.StartsWith($"{host.Name} to return", site.Flock.State.Services[0].WaitsFor, StringComparison.Ordinal);
        host.IsConnected = true;
        site.Flock.Run(60);

        Assert.Equal(pids, site.Flock.Pids("web1"));
    }

    [Fact]
    public void After_30_seconds_a_worker_starts_elsewhere_and_the_returning_node_stops_its_own_at_once()
    {
        var site = new ComposeFlock(ComposeFlock.Worker);
        var host = site.Host;
        host.IsConnected = false;
        site.Flock.Run(34);
        Assert.Equal(2, site.Flock.Running("web1").Count);

        host.IsConnected = true;
        site.Flock.Run(1.5);

        Assert.NotEqual(host, Assert.Single(site.Flock.Running("web1")).Node);
    }

    [Fact]
    public void A_rebooted_node_does_not_start_a_worker_that_runs_elsewhere_and_starts_its_own_without_a_leader()
    {
        var site = new ComposeFlock(ComposeFlock.Worker);
        var first = site.Host;
        site.ForbidOverlap();
        first.PowerOff();
        site.Flock.Run(60);
        first.IsConnected = false;
        first.PowerOn();
        site.Flock.Run(5);
        first.IsConnected = true;
        site.Flock.Run(30);
        Assert.Equal(1, first.StartRequests);

        var second = site.Host;
        second.PowerOff();
        second.IsConnected = false;
        second.PowerOn();
        site.Flock.Run(DeanMachine.ConfirmationWait.TotalSeconds + 2);
        Assert.Equal(second.Name, site.Flock.Where("web1"));
    }

    [Theory]
    [InlineData("restart on-failure by default", "")]
    [InlineData("stop-first", "x2")]
    public void What_may_overlap_or_has_replicas_starts_elsewhere_at_once(string lines, string count)
    {
        var site = new ComposeFlock(lines, count);
        var wanted = site.Flock.Serving("web1");

        site.Flock.Running("web1")[0].Node.PowerOff();
        site.Flock.Run(4);

        Assert.Equal(wanted, site.Flock.Serving("web1"));
    }

    [Theory]
    [InlineData(false, 20, false)]
    [InlineData(true, 280, false)]
    [InlineData(true, 280, true)]
    public void A_fixed_port_is_there_again_after_a_reboot(bool isClean, int seconds, bool wasLeader)
    {
        var site = new ComposeFlock(ComposeFlock.Published);
        var host = site.Host;
        host.PowerOff();
        if (isClean)
            site.Flock.ShutDown.Add(host.Id);
        site.Flock.Run(seconds / 2);
        site.Flock.ShutDown.Clear();
        if (wasLeader)
            site.Flock.ReplaceProctor();
        site.Flock.Run(seconds / 2);
        host.PowerOn();
        site.Flock.Run(60);

        Assert.Equal((host.Name, $"{host.Name}:2"), (site.Flock.Where("web1"), site.Layers));
        Assert.Empty(site.Troubles);
    }

    [Fact]
    public void A_fixed_port_that_had_to_leave_is_named_and_a_command_brings_it_back_with_its_files()
    {
        var site = new ComposeFlock(ComposeFlock.Published);
        var home = site.Host;
        home.PowerOff();
        site.Flock.ShutDown.Add(home.Id);
        site.Flock.Run(PlaceRules.ShutdownWait.TotalSeconds + 5);
        Assert.Equal(1, site.Flock.Serving("web1"));
        Assert.Contains("still away", PlaceRules.FindBackRefusal("web1", site.Flock.Proctor.Intent, _ => false));

        site.Flock.ShutDown.Clear();
        home.PowerOn();
        site.Flock.ReplaceProctor();
        site.Flock.Run(60);
        var trouble = Assert.Single(site.Troubles);
        Assert.StartsWith($"web1 had to leave {home.Name}, so port 8080", trouble.Text, StringComparison.Ordinal);
        Assert.Contains("'crux restart web1 --back'", trouble.Advice);
        Assert.Null(PlaceRules.FindBackRefusal("web1", site.Flock.Proctor.Intent, _ => true));

        var before = home.Layers.Values.Single();
        site.Restart(PlaceRules.BackRequest);
        Assert.Equal((home.Name, $"{home.Name}:{before + 1}"), (site.Flock.Where("web1"), site.Layers));
        Assert.Empty(site.Troubles);
    }

    [Fact]
    public void A_plain_restart_ends_the_long_wait_and_another_accepts_the_new_node()
    {
        var site = new ComposeFlock(ComposeFlock.Published);
        var home = site.Host;
        home.PowerOff();
        site.Flock.ShutDown.Add(home.Id);
        site.Flock.Run(60);
        site.Restart();
        var next = site.Host;
        home.PowerOn();
        site.Flock.Run(20);
        Assert.Equal("service-moved", Assert.Single(site.Troubles).Kind);

        site.Restart();

        Assert.Equal($"{next.Name}:2", site.Layers);
        Assert.Empty(site.Troubles);
    }

    [Theory]
    [InlineData("exclusive", true)]
    [InlineData(ComposeFlock.Worker, true)]
    [InlineData("", false)]
    public void Group_info_says_which_nodes_must_not_get_a_long_probation(string lines, bool isNeeded)
    {
        var site = new ComposeFlock(lines);
        var host = site.Host;
        Assert.Equal(isNeeded ? [host.Id] : [], Needed());

        host.IsConnected = false;
        site.Flock.Run(15);
        Assert.Equal(isNeeded, Needed().Contains(host.Id));

        List<NodeId> Needed() => [.. site.Flock.Proctor.Intent.Nodes.Where(it => it.Value.Needed).Select(it => it.Key)];
    }
}
