using Crux.Intent;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary>Two operators steer one rollout.</summary>
public sealed class RolloutStateTests
{
    private readonly SimulatedFlock _flock = new(4);

    public RolloutStateTests()
    {
        _flock.Apply("run web1 x4 { update canary 1, 2 for 1h, all }");
        _flock.RunUntil("done");
        _flock.Update(2);
        _flock.Run(30);
    }

    [Theory]
    [InlineData("promote", "has gone on to wave 2")]
    [InlineData("pause", "has been paused")]
    public void A_promotion_is_refused_if_somebody_else_was_faster(string other, string change)
    {
        var seen = _flock.Rollout.StateId;
        _flock.Control(other);
        _flock.Run(30);
        var versions = _flock.Versions;

        Assert.Contains(change, _flock.Control("promote", seen));
        _flock.Run(30);

        Assert.Equal(versions, _flock.Versions);
        Assert.Null(_flock.Control("promote", _flock.Rollout.StateId));
    }

    [Fact]
    public void A_revert_stands_in_a_later_wave_and_not_in_a_later_rollout()
    {
        var seen = _flock.Rollout.StateId;
        _flock.Control("promote");
        Assert.Null(_flock.Control("revert", seen));
        _flock.RunUntil("reverted");
        _flock.Update(3);
        _flock.Run(30);

        Assert.Contains("Another update of web1, to web1_3, has begun", _flock.Control("revert", seen));
    }

    [Fact]
    public void A_restart_waits_for_as_long_as_the_state_says()
    {
        var old = _flock
            .Running("web1")
            .Where(it => it.Status.Instance == "web1_1")
            .Select(it => it.Status.Pid)
            .ToList();
        _flock.Write(IntentKeys.Restarts + "web1", []);
        _flock.Run(60);

        Assert.True(_flock.Rollout is { DelaysRestart: true, NeedsOperator: true });
        Assert.Empty(old.Except(_flock.Pids("web1")));

        _flock.Control("revert");
        _flock.Run(120);
        Assert.False(_flock.Rollout.DelaysRestart);
        Assert.Empty(old.Intersect(_flock.Pids("web1")));
    }
}
