using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests.Places;

/// <summary>A container that has ended, and whose restart policy leaves it at that, runs again only when somebody asks.</summary>
public sealed class ScriptTests
{
    private const string Succeeds = $"exec \"/quit\"\n{ComposeFlock.Worker}",
        Fails = $"exec \"/crash\"\n{ComposeFlock.Worker}";

    [Theory]
    [InlineData(Succeeds, InstanceStates.Exited)]
    [InlineData(Fails, InstanceStates.Failed)]
    public void It_runs_once_through_a_reboot_a_drain_a_dead_node_and_a_new_leader(string lines, string state)
    {
        var site = new ComposeFlock(lines);
        var (flock, first) = (site.Flock, site.Host);

        first.PowerOff();
        flock.Run(1);
        first.PowerOn();
        flock.Run(30);
        var drained = site.Host;
        site.Drain(drained);
        flock.Run(30);
        var second = site.Host;
        Assert.NotEqual(drained, second);
        second.PowerOff();
        flock.ReplaceProctor();
        flock.Run(60);
        second.PowerOn();
        flock.Run(60);

        Assert.Equal((1, state), (site.Starts, site.Instance.State));
    }

    [Fact]
    public void What_comes_after_it_still_starts_when_its_node_is_gone()
    {
        const string Script = $"run web1 {{\nimage\nlike docker\n{Succeeds}\n}}";
        var site = new ComposeFlock(Succeeds);
        site.Host.PowerOff();
        site.Flock.Run(10);

        site.Flock.RunContainers($"{Script}\nrun app1 after web1 {{ image }}");

        Assert.Equal((2, 1), (site.Starts, site.Flock.Serving("app1")));
    }

    [Fact]
    public void It_runs_again_at_a_restart_a_change_a_start_after_a_stop_and_after_its_list_was_deleted()
    {
        var site = new ComposeFlock(Succeeds);
        site.Drain(site.Host);
        site.Flock.Run(20);

        site.Restart();
        Assert.Equal(2, site.Starts);
        site.Apply($"{Succeeds}\nenv A = 1");
        Assert.Equal(3, site.Starts);
        site.Apply(Succeeds);
        Assert.Equal(4, site.Starts);
        site.Apply(Succeeds, "x0");
        site.Apply(Succeeds);
        Assert.Equal(5, site.Starts);

        site.Flock.Write(IntentKeys.Lists + "shop", null);
        site.Flock.Run(10);
        Assert.Equal(("", 0), (site.Layers, site.Flock.Proctor.Intent.Places.Count));
        site.Apply(Succeeds);
        Assert.Equal(6, site.Starts);
    }

    [Fact]
    public void A_revert_does_not_run_the_old_script_again()
    {
        var site = new ComposeFlock(Succeeds);

        site.Apply(Fails);

        Assert.Equal(
            (2, "reverted", InstanceStates.Exited),
            (site.Starts, site.Flock.Rollout.State, site.Instance.State)
        );
    }

    [Fact]
    public void Another_default_of_restart_replaces_nothing_and_counts_for_the_next_instance()
    {
        var site = new ComposeFlock("restart on-failure attempts 1");
        var pids = site.Flock.Pids("web1");

        site.Apply(ComposeFlock.Worker);
        site.Apply("restart always by default");
        Assert.Equal(pids, site.Flock.Pids("web1"));

        site.Restart();
        Assert.True(
            site.Host.Specs.Single() is { Restart: Contracts.Instances.RestartPolicy.Always, StartAttempts: 0 }
        );
    }
}
