using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests.Load;

/// <summary>Proctor with a service that scales by its load.</summary>
public sealed class ScalingTests
{
    private const string Limits = "min 2 max 8",
        ByRequests = "scale by requests 10\nscale down after 5s",
        ByCpu = "cpu 1\nscale by cpu 50%\nscale down after 5s";

    [Fact]
    public void The_count_follows_the_requests_between_its_limits_and_says_why()
    {
        var site = ScaledUp();
        var first = site.Flock.Pids("web1");

        site.Open = 200;
        site.Flock.Run(5);
        Assert.Equal((8, LoadLimit.Max, 200), (site.Serving, site.Web.Load.Limit, site.Web.Load.Requests));
        Assert.Subset(site.Flock.Pids("web1").ToHashSet(), first.ToHashSet());

        site.Open = 0;
        site.Flock.Run(20);
        Assert.Equal(2, site.Serving);
        Assert.Equal(
            ["2 the load stayed low", "4 the load stayed low", "8 200 open requests", "6 60 open requests"],
            site.Web.Load.Decisions.Take(4).Select(it => $"{it.To} {it.Reason}")
        );
    }

    [Fact]
    public void The_count_follows_the_cpu_and_stays_while_a_node_does_not_measure()
    {
        var site = new LoadedFlock(Limits, ByCpu) { Cores = 3 };
        site.Flock.Run(40);
        Assert.Equal((6, 50), (site.Serving, site.Web.Load.CpuPercent));

        site.Silent.Add(site.Flock.Nodes[2]);
        site.Cores = 0;
        site.Flock.Run(60);
        Assert.Equal((6, LoadLimit.Unmeasured), (site.Serving, site.Web.Load.Limit));

        site.Silent.Clear();
        site.Flock.Run(20);
        Assert.Equal(2, site.Serving);
    }

    [Fact]
    public void Measurements_that_change_no_count_make_no_plan_no_snapshot_and_no_write()
    {
        var site = ScaledUp();
        var before = (site.Flock.Proctor.Work, site.Flock.Proctor.Snapshot, site.Flock.Store.Revision);

        foreach (var open in (int[])[50, 64, 48, 57])
        {
            site.Open = open;
            site.Flock.Run(10);
            Assert.InRange(site.Web.Load.Requests, open * 0.9, open * 1.1);
        }

        Assert.Equal(before.Work, site.Flock.Proctor.Work);
        Assert.Same(before.Snapshot, site.Flock.Proctor.Snapshot);
        Assert.Equal(before.Revision, site.Flock.Store.Revision);
    }

    [Fact]
    public void A_new_leader_without_measurements_keeps_the_count_and_replaces_what_was_lost_with_the_old_one()
    {
        var site = ScaledUp();

        site.Silent.Add(site.Flock.Nodes[0]);
        site.Flock.Nodes[2].PowerOff();
        site.Flock.ReplaceProctor();
        site.Flock.Run(120);

        Assert.Equal((6, 6), (site.Serving, site.Web.Load.Decisions[0].To));
    }

    [Fact]
    public void A_new_leader_keeps_the_instances_of_a_rise_that_was_never_stored()
    {
        var site = new LoadedFlock(Limits, ByRequests);
        site.Flock.Run(5);
        site.Flock.IsStoreUp = false;
        site.Open = 60;
        site.Flock.Run(5);
        var pids = site.Flock.Pids("web1");

        site.Silent.Add(site.Flock.Nodes[0]);
        site.Flock.ReplaceProctor();
        site.Flock.IsStoreUp = true;
        site.Flock.Run(60);

        Assert.Equal(6, pids.Count);
        Assert.Equal(pids, site.Flock.Pids("web1"));
    }

    [Fact]
    public void A_hold_keeps_the_count()
    {
        var site = ScaledUp();

        site.Open = 0;
        site.Flock.Restore(site.Flock.Store.List(), holds: true);
        site.Flock.Run(60);
        Assert.Equal((6, LoadLimit.Hold), (site.Web.Wanted, site.Web.Load.Limit));

        site.Flock.ReleaseHold();
        site.Flock.Run(20);
        Assert.Equal(2, site.Serving);
    }

    [Fact]
    public void An_apply_and_its_rollout_keep_the_count()
    {
        var site = ScaledUp();

        site.Open = 0;
        site.Flock.Apply(LoadedFlock.ListOf(Limits, $"{ByRequests}\nenv A = \"b\"\nupdate 1 for 10s"));
        site.Flock.RunUntil("rolling");
        site.Flock.RunUntil(() =>
        {
            Assert.True(site.Serving >= 6);
            return site.Flock.Rollout.State == "done";
        });
    }

    [Fact]
    public void The_lines_restart_nothing_and_take_over_a_fixed_count_and_give_it_back()
    {
        var site = new LoadedFlock("x5", "") { Open = 50 };
        var pids = site.Flock.Pids("web1");

        site.Flock.Apply(LoadedFlock.ListOf(Limits, ByRequests));
        site.Flock.Run(30);
        Assert.Equal(pids, site.Flock.Pids("web1"));

        site.Flock.Apply(LoadedFlock.ListOf("min 2 max 4", ByRequests));
        site.Flock.Run(5);
        Assert.Equal(4, site.Serving);

        site.Flock.Apply(LoadedFlock.ListOf("x3", ""));
        site.Flock.Run(5);
        Assert.Equal(3, site.Flock.Pids("web1").Intersect(pids).Count());
        Assert.Equal(0, site.Flock.Proctor.Intent.RevisionOf(IntentKeys.Counts + "web1"));
    }

    [Fact]
    public void The_count_ends_where_the_room_does_which_is_no_trouble_and_goes_on_with_more()
    {
        var site = new LoadedFlock(Limits, $"{ByRequests}\nmemory 600MiB") { Open = 50 };
        site.Flock.Run(35);

        Assert.Equal((3, 3, LoadLimit.Room), (site.Web.Wanted, site.Serving, site.Web.Load.Limit));
        Assert.Contains("memory", site.Web.Load.Shortage);
        Assert.Equal([3], site.Web.Load.Decisions.Select(it => it.To));
        Assert.Empty(site.Troubles);

        site.Flock.Nodes[1].MemoryBytes *= 4;
        site.Flock.Run(15);
        Assert.Equal(5, site.Serving);
    }

    [Fact]
    public void A_service_that_crashes_does_not_grow()
    {
        var site = new LoadedFlock(Limits, ByRequests);

        site.Flock.Nodes.ForEach(node => node.Crashes.Add("web1"));
        site.Flock.Run(1);
        site.Open = 500;
        site.Flock.Run(120);

        Assert.Equal(2, site.Web.Wanted);
    }

    [Fact]
    public void The_lines_are_no_part_of_the_digest()
    {
        Assert.Equal(DigestOf("x2", "cpu 1"), DigestOf("max 3", $"{ByCpu}\nsleep after 1m"));

        static string DigestOf(string limits, string lines) =>
            AppliedList.Of(SimulatedFlock.Body(LoadedFlock.ListOf(limits, lines))).Services[0].Digest;
    }

    private static LoadedFlock ScaledUp()
    {
        var site = new LoadedFlock(Limits, ByRequests) { Open = 60 };
        site.Flock.Run(10);
        Assert.Equal(6, site.Serving);
        return site;
    }
}
