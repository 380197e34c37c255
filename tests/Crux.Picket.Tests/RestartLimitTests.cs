using Crux.Contracts.Instances;
using Crux.Launcher.Launching;
using Crux.Launcher.Protocol;

namespace Crux.Picket.Tests;

/// <summary><c>restart on-failure attempts N</c>.</summary>
public sealed class RestartLimitTests
{
    private readonly InstanceSpec _spec = new() { Restart = RestartPolicy.OnFailure, StartAttempts = 1 };
    private readonly InstanceState _state = new();

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void A_script_that_fails_runs_as_often_as_it_has_attempts(int attempts)
    {
        _spec.StartAttempts = attempts;
        for (; _state.Restarts < attempts - 1; _state.Restarts++)
            Assert.Equal(InstancePhase.Backoff, FailAfter(9_999));

        Assert.Equal(InstancePhase.Failed, FailAfter(9_999));
    }

    [Fact]
    public void What_has_stayed_up_for_ten_seconds_is_restarted_even_if_it_then_fails_at_once()
    {
        Assert.Equal(InstancePhase.Backoff, FailAfter(10_000));
        _state.Restarts++;
        Assert.Equal(InstancePhase.Backoff, FailAfter(1));
    }

    [Fact]
    public void What_has_passed_a_check_is_restarted()
    {
        _state.PassedRun = 1;
        Assert.Equal(InstancePhase.Backoff, FailAfter(1));
    }

    [Fact]
    public void What_takes_over_from_a_lost_node_is_restarted()
    {
        _spec.WasUp = true;
        Assert.Equal(InstancePhase.Backoff, FailAfter(1));
    }

    [Fact]
    public void With_in_all_the_limit_also_holds_for_what_has_been_up()
    {
        _spec.StartAttempts = 2;
        _spec.CountsAllAttempts = true;
        Assert.Equal(InstancePhase.Backoff, FailAfter(12_000));
        _state.Restarts++;
        Assert.Equal(InstancePhase.Failed, FailAfter(12_000));
    }

    [Theory]
    [InlineData(true, InstancePhase.Failed)]
    [InlineData(false, InstancePhase.Starting)]
    public void A_shutdown_keeps_the_result_of_a_container_that_is_like_Dockers(bool isLikeDocker, InstancePhase next)
    {
        _spec.Container = new() { LikeDocker = isLikeDocker };
        FailAfter(1);

        Lifecycle.BeginStop(_spec, _state, isShutdown: true, leaseMs: 0, now: 5);
        Lifecycle.Exited(_spec, _state, succeeded: true, leaseEnded: false, now: 6);

        Assert.Equal(next, Lifecycle.First(_state, runs: 1, leaseMs: 0).Phase);
    }

    [Fact]
    public void A_shutdown_long_after_its_failure_does_not_make_a_script_a_server()
    {
        FailAfter(1);
        _state.Phase = InstancePhase.Stopping;
        _state.Interrupted = true;

        Lifecycle.Exited(_spec, _state, succeeded: true, leaseEnded: false, now: 3_600_000);

        Assert.False(_state.WasUp);
    }

    private InstancePhase FailAfter(int milliseconds)
    {
        _state.Phase = InstancePhase.Starting;
        _state.Pid = 7;
        Lifecycle.Exited(_spec, _state, succeeded: false, leaseEnded: false, now: _state.StartedBootMs + milliseconds);
        return _state.Phase;
    }
}
