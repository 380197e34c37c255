using Crux.Intent;
using Crux.Operations;
using Crux.Operations.Services;
using Crux.Scheduling;

namespace Crux.Cli.Tests.Placement;

public sealed class UpdateWaitTests
{
    private static PlacementState StateOf(string state, RolloutPhase phase, long number = 2, params string[] unknown) =>
        new()
        {
            Services =
            {
                new ServiceState
                {
                    Name = "web1",
                    Rollout = new()
                    {
                        State = state,
                        UnknownNodes = { unknown },
                        Summary = new()
                        {
                            Number = number,
                            Phase = phase,
                            From = "web1_1",
                            To = "web1_2",
                        },
                    },
                },
            },
        };

    [Fact]
    public void A_line_about_several_rollouts_says_whose_each_wait_is()
    {
        ServiceState[] services =
        [
            new()
            {
                Name = "web1",
                Rollout = new() { WaitsFor = "one is starting" },
            },
            new()
            {
                Name = "worker1",
                Rollout = new() { WaitsFor = "all serve" },
            },
        ];

        Assert.Equal("2 roll; web1: one is starting; worker1: all serve", RolloutText.WithWaits("2 roll", services));
    }

    [Theory]
    [InlineData("stalled", RolloutPhase.Rolling, 2, "is stalled")]
    [InlineData("reverted", RolloutPhase.Reverted, 2, "was reverted")]
    [InlineData("done", RolloutPhase.Done, 3, "superseded")]
    [InlineData("unconfirmed", RolloutPhase.Done, 2, "unknown what runs on n3", "n3")]
    public void A_wait_succeeds_only_if_its_own_rollout_is_done(
        string state,
        RolloutPhase phase,
        long number,
        string problem,
        params string[] unknown
    )
    {
        var wait = new RolloutWait(isRevertWanted: false);
        Assert.True(
            wait.OfList(StateOf("rolling", RolloutPhase.Rolling, unknown: unknown), 1)
                is { IsDone: false, Problem: null }
        );
        var verdict = wait.OfList(StateOf(state, phase, number, unknown), 1);
        Assert.False(verdict.IsDone);
        Assert.Contains(problem, verdict.Problem);
        Assert.True(wait.OfUpdate(StateOf("done", RolloutPhase.Done)).IsDone);
    }

    [Fact]
    public void An_apply_waits_for_the_next_start_of_an_instance_that_had_crashed_before_it()
    {
        var wait = new RolloutWait(isRevertWanted: false);

        Assert.True(wait.OfList(Crashed(restarts: 4), 1) is { IsDone: false, Problem: null });
        Assert.Contains("has crashed before", wait.OfList(Crashed(restarts: 4), 1).Progress);
        Assert.Contains("does not stay up", wait.OfList(Crashed(restarts: 5), 1).Problem);

        static PlacementState Crashed(int restarts)
        {
            var instance = new InstanceState
            {
                Name = "web1",
                State = InstanceStates.Backoff,
                Status = new()
                {
                    Id = "a",
                    Instance = "web1_1",
                    Restarts = restarts,
                },
            };
            return new()
            {
                Services =
                {
                    new ServiceState { Name = "web1", Wanted = 1 },
                },
                Instances = { instance },
            };
        }
    }

    [Theory]
    [InlineData("before", false)]
    [InlineData("after", true)]
    public void The_restart_of_a_stalled_service_is_done_when_new_instances_of_the_old_version_serve(
        string id,
        bool isDone
    )
    {
        var state = StateOf("stalled", RolloutPhase.Rolling);
        state.Services[0].Wanted = 1;
        state.Instances.Add(
            new InstanceState
            {
                State = InstanceStates.Serving,
                Outdated = true,
                Status = new() { Id = id, Instance = "web1_1" },
            }
        );

        Assert.Equal(isDone, RolloutWait.OfRestart(state, new HashSet<string> { "before" }).IsDone);
        Assert.Equal(isDone, RolloutWait.OfReturn(state, new HashSet<string> { "before" }).IsDone);
        state.Troubles.Add(new Trouble { Kind = "service-moved", Service = state.Services[0].Name });
        Assert.False(RolloutWait.OfReturn(state, new HashSet<string> { "before" }).IsDone);
    }

    [Fact]
    public void An_older_instance_must_be_named()
    {
        var (running, older) = (InstanceName.Parse("web1_10"), InstanceName.Parse("web1_9"));
        Assert.Contains(
            "add --to web1_9",
            Assert.Throws<Failure>(() => ServiceUpdates.Choose(running, null, [older])).Message
        );
        Assert.Equal(older, ServiceUpdates.Choose(running, "web1_9", [running, older]));
    }
}
