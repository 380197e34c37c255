using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

/// <summary>What a count of 0 does to an update.</summary>
public sealed class StoppedRolloutTests
{
    private const string Canary = "update canary 1";

    private readonly SimulatedFlock _flock = new(4);

    [Theory]
    [InlineData(Canary)]
    [InlineData("update canary 1 for 10m, all")]
    public void Stopping_and_scaling_during_a_canary_promotes_nothing(string policy)
    {
        Apply(version: 1, count: 4, policy);
        Apply(version: 2, count: 4, policy);
        Assert.Equal("11112", _flock.Versions);

        Apply(version: 2, count: 0, policy);
        _flock.ReplaceProctor();
        _flock.Run(900);
        Assert.Equal(("", "rolling"), (_flock.Versions, _flock.Rollout.State));
        Assert.Contains("its count is 0", _flock.Rollout.WaitsFor);

        Apply(version: 2, count: 4, policy);
        Assert.Equal(("1112", "rolling"), (_flock.Versions, _flock.Rollout.State));
        _flock.Control("promote");
        _flock.RunUntil("done");
        Assert.Equal("2222", _flock.Versions);
    }

    [Fact]
    public void A_canary_that_was_stopped_can_still_be_reverted()
    {
        Apply(version: 1, count: 4, Canary);
        Apply(version: 2, count: 4, Canary);
        Apply(version: 2, count: 0, Canary);
        Apply(version: 2, count: 4, Canary);
        _flock.Control("revert");
        _flock.RunUntil("reverted");
        Assert.Equal("1111", _flock.Versions);
    }

    [Theory]
    [InlineData(Canary, "1x4 1x0 2x0 2x4", "1112")]
    [InlineData(Canary, "1x4 2x0 2x4", "1112")]
    [InlineData(Canary, "1x4 2x4 2x0 3x0 3x4", "1113")]
    [InlineData("", "1x4 1x0 2x0 2x4", "2222")]
    [InlineData("", "1x4 2x0 2x4", "2222")]
    public void A_version_that_arrives_at_a_count_of_0_waits_for_its_promotion_if_it_needs_one(
        string policy,
        string steps,
        string expected
    )
    {
        foreach (var step in steps.Split(' '))
        {
            // Without a canary, the old version must not start again.
            if (policy.Length == 0 && step == "2x4")
                _flock.Invariant = () => Assert.DoesNotContain('1', _flock.Versions);
            Apply(version: step[0] - '0', count: step[2] - '0', policy);
        }

        Assert.Equal(expected, _flock.Versions);
    }

    private void Apply(int version, int count, string policy)
    {
        _flock.Apply($"run web1_{version} x{count} {{\nexec \"/bin/web\"\n{policy}\n}}");
        _flock.Run(60);
    }
}
