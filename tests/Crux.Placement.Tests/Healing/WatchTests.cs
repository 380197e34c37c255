using Crux.Intent.Snapshots;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests.Healing;

/// <summary>The time for which a new version is watched, and what becomes of one that was reverted.</summary>
public sealed class WatchTests
{
    private const string Checked = "port http\ncheck tcp on http";

    private readonly SimulatedFlock _flock = new(3);

    [Fact]
    public void A_version_that_crashes_8_seconds_after_each_start_is_never_done_and_is_reverted()
    {
        Start("run web1 x2");
        _flock.Invariant = () => Assert.False(_flock.Rollout is { State: "done", Summary.Number: 2 });

        _flock.Update(2, "late");
        _flock.RunUntil("reverted");
        _flock.Run(5);
        Assert.Equal("11", _flock.Versions);
        Assert.Contains("does not stay up", _flock.Rollout.Summary.Reason);
    }

    [Fact]
    public void A_version_that_hangs_within_the_watch_is_reverted_although_its_checks_fail_only_after_it()
    {
        Start($"run web1 {{ {Checked} }}");
        _flock.Invariant = () => Assert.False(_flock.Rollout is { State: "done", Summary.Number: 2 });

        _flock.Update(2, "stun");
        _flock.RunUntil("reverted");
        Assert.Contains("is unhealthy", _flock.Rollout.Summary.Reason);
    }

    [Theory]
    [InlineData(20, 20)]
    [InlineData(600, 46)]
    public void A_late_check_prolongs_the_watch_until_it_passes_but_not_for_ever(int lateSeconds, int seconds)
    {
        Start($"run web1 {{ {Checked} }}");
        _flock.Update(2);
        _flock.RunUntil(() => _flock.Rollout.WaitsFor.StartsWith("all serve", StringComparison.Ordinal));
        var whole = _flock.Now;
        _flock.Nodes.ForEach(node => node.Suspects.Add("web1"));
        _flock.RunUntil(() => _flock.Rollout.State == "done" || (_flock.Now - whole).TotalSeconds >= lateSeconds);
        _flock.Nodes.ForEach(node => node.Suspects.Clear());

        _flock.RunUntil("done");
        Assert.InRange((_flock.Now - whole).TotalSeconds, seconds, seconds + 2);
    }

    [Theory]
    [InlineData("", 10)]
    [InlineData(Checked, 16.5)]
    [InlineData(Checked + " every 1s", 12.5)]
    [InlineData("watch 5m", 300)]
    public void An_update_is_done_when_all_have_served_for_the_time_even_beyond_the_deadline(
        string block,
        double seconds
    )
    {
        Start($"run web1 x4 {{ {block} }}");
        _flock.Update(2);
        _flock.RunUntil(() => _flock.Rollout.WaitsFor.StartsWith("all serve", StringComparison.Ordinal));
        var whole = _flock.Now;
        Assert.Equal(("2222", "rolling"), (_flock.Versions, _flock.Rollout.State));

        _flock.RunUntil("done");
        Assert.InRange((_flock.Now - whole).TotalSeconds, seconds, seconds + 1);
    }

    [Fact]
    public void One_crash_begins_the_watch_again()
    {
        Start("run web1");
        _flock.Update(2);
        _flock.RunUntil(() => _flock.Rollout.WaitsFor.StartsWith("all serve", StringComparison.Ordinal));
        _flock.Run(7);
        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Run(0.5);
        _flock.Nodes[0].Crashes.Clear();

        _flock.Run(9);
        Assert.Equal("rolling", _flock.Rollout.State);
        _flock.RunUntil("done");
        Assert.Equal("2", _flock.Versions);
    }

    [Fact]
    public void A_followed_build_that_was_reverted_stays_away_through_an_apply_until_a_newer_one_is_published()
    {
        const string List = "run web1 x2 { follow }";
        Start(List);
        _flock.Publish(SimulatedFlock.Build(2));
        _flock.RunUntil("done");
        Assert.Null(_flock.Control("revert"));
        _flock.RunUntil("reverted");

        _flock.Apply(List);
        _flock.Run(60);
        Assert.Equal("11", _flock.Versions);
        Assert.Equal(["web1_2"], _flock.Proctor.Intent.Rollouts["web1"].Record!.RevertedBuilds);
        _flock.Publish(SimulatedFlock.Build(3));
        _flock.RunUntil("done");
        Assert.Equal("33", _flock.Versions);
    }

    private void Start(string list)
    {
        _flock.Apply(list);
        _flock.RunUntil("done");
    }
}
