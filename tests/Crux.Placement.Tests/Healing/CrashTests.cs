using Crux.Contracts.Instances;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Healing;

/// <summary>Programs that crash on some nodes, or on all.</summary>
public sealed class CrashTests
{
    private readonly SimulatedFlock _flock = new(12);

    private int Starts => _flock.Nodes.Sum(node => node.StartRequests);

    private string Why =>
        string.Join(' ', StateView.Of(_flock.Proctor.Snapshot, new() { Service = "web1" }).Services[0].Healing);

    [Theory]
    [InlineData("run web1")]
    [InlineData("run web1 { exclusive }")]
    [InlineData("run web1 { port http = 80 }")]
    public void A_program_that_crashes_on_one_node_soon_serves_on_another(string list)
    {
        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Apply(list);
        _flock.Run(15);

        Assert.Equal((1, 2), (_flock.Serving("web1"), Starts));
        Assert.Equal("web1.0 has left n1, where it kept crashing: exit code 3.", Why);
    }

    [Fact]
    public void The_history_is_told_where_an_instance_crashes_and_which_have_no_node()
    {
        var gaps = new ServiceGaps();
        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Apply("run web1 x13 apart node");
        _flock.Run(15);

        var service = gaps.Read(_flock.Proctor.Snapshot)!["web1"];
        Assert.Equal((11, 13, true), (service.Serving, service.Wanted, service.IsCrashing));
        Assert.Equal([("n1", 1)], service.Failed.Select(it => (it.NodeName, it.Count)));
        Assert.Equal((1, "no node can take it"), (service.Awaited!.Count, service.Awaited.Reason));

        _flock.Nodes[0].Crashes.Clear();
        _flock.Apply("run web1 x2");
        _flock.Run(120);
        Assert.Equal(new(2, 2, IsCrashing: false), gaps.Read(_flock.Proctor.Snapshot)!["web1"]);
    }

    [Fact]
    public void Neither_a_rebalance_nor_a_higher_count_goes_back_to_that_node()
    {
        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Apply("run web1 x12");
        _flock.Run(15);
        _flock.Write(Intent.IntentKeys.Rebalance, []);
        _flock.Apply("run web1 x13");
        _flock.Run(120);

        Assert.Equal((13, 1), (_flock.Serving("web1"), _flock.Nodes[0].StartRequests));
    }

    [Fact]
    public void A_program_that_crashes_everywhere_is_tried_on_three_nodes_at_once()
    {
        _flock.Nodes.ForEach(node => node.Crashes.Add("web1"));
        _flock.Apply("run web1");
        _flock.Run(60);
        Assert.Equal(3, Starts);
        Assert.Contains("it crashes on other nodes too", Why);
        Assert.False(Assert.Single(_flock.State.Instances).Movable);
    }

    [Fact]
    [Trait("Length", "Long")]
    public void After_those_three_it_is_tried_rarely_and_then_on_no_more()
    {
        A_program_that_crashes_everywhere_is_tried_on_three_nodes_at_once();

        _flock.Run(2.5 * 3_600);
        Assert.Equal(9, Starts);
        _flock.Run(1.5 * 3_600);
        Assert.Equal(9, Starts);
        Assert.Contains("it has crashed on 9 nodes", Why);
    }

    [Fact]
    public void When_all_instances_crash_together_for_a_minute_none_moves()
    {
        _flock.Apply("run web1 x4");
        _flock.RunUntil("done");
        _flock.Nodes.ForEach(node => node.Crashes.Add("web1"));
        _flock.Run(60);
        _flock.Nodes.ForEach(node => node.Crashes.Clear());
        _flock.Run(300);

        Assert.Equal((4, 4, ""), (_flock.Serving("web1"), Starts, Why));
    }

    [Theory]
    [InlineData("run web1 { volume data }", "its volume is on that node")]
    [InlineData("run web1 on name == \"n1\"", "its statement runs one instance on each node")]
    [InlineData("run web1 { restart on-failure attempts 5 }", "a move would give it more attempts")]
    [InlineData("run web1 where name == \"n1\"", "no other node can take it")]
    public void What_is_tied_to_its_node_stays_and_says_why(string list, string reason)
    {
        UpgradeLaunchers();
        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Apply(list);
        _flock.Run(600);

        Assert.Equal(1, Starts);
        Assert.Contains($"web1.0 keeps crashing on n1. It stays there, because {reason}", Why);
    }

    [Fact]
    public void A_container_that_has_written_files_stays_with_them_until_an_operator_replaces_it()
    {
        _flock.Apply("run web1");
        _flock.RunUntil("done");
        _flock.Nodes[0].WritesFiles.Add("web1");
        _flock.Nodes[0].Crashes.Add("web1");
        _flock.Run(600);

        Assert.Equal(1, Starts);
        Assert.Contains("It stays there, because its container has written files", Why);
        Assert.False(Assert.Single(_flock.State.Instances).Movable);

        _flock.Write(Intent.IntentKeys.Restarts + "web1", []);
        _flock.Run(10);
        Assert.Equal(2, Starts);
    }

    [Fact]
    public void Only_the_successor_on_a_lost_node_starts_with_no_limit_on_its_attempts()
    {
        List<bool> wasUp = [];
        UpgradeLaunchers();
        _flock.Nodes.ForEach(node => node.Starting += spec => wasUp.Add(spec.WasUp));
        _flock.Apply("run web1 { restart on-failure attempts 1 }");
        _flock.RunUntil("done");
        _flock.Write(Intent.IntentKeys.Restarts + "web1", []);
        _flock.Run(10);

        _flock.Nodes.Single(node => node.Running.Any()).PowerOff();
        _flock.Run(600);

        Assert.Equal([false, false, true], wasUp);
    }

    [Fact]
    public void Crashes_that_are_minutes_apart_move_nothing()
    {
        _flock.Apply("run web1");
        for (var crash = 0; crash < 10; crash++)
        {
            _flock.Run(90);
            _flock.Nodes[0].Crashes.Add("web1");
            _flock.Run(0.5);
            _flock.Nodes[0].Crashes.Clear();
        }
        _flock.Run(5);

        Assert.Equal((1, 10), (Starts, Assert.Single(_flock.Running("web1")).Status.Restarts));
    }

    [Theory]
    [InlineData("", 0, 1)]
    [InlineData("volume data", 1, 0)]
    public void A_lowered_count_stops_the_broken_instance_unless_volumes_bind_the_indexes(
        string block,
        int stopped,
        int kept
    )
    {
        var flock = new SimulatedFlock(2);
        flock.Apply($"run web1 x2 apart node {{ {block} }}");
        flock.RunUntil("done");
        flock.Nodes[0].Crashes.Add("web1");
        flock.Run(10);
        var lower = $"run web1 x1 apart node {{ {block} }}";

        var step = Assert.Single(flock.Preview(new() { List = SimulatedFlock.Body(lower) }).Services[0].Steps);
        Assert.Equal(("stop", stopped), (step.Action, step.Index));
        flock.Apply(lower);
        flock.Run(10);
        flock.ReplaceProctor();
        flock.Run(60);
        Assert.Equal(kept, Assert.Single(flock.State.Instances).Status.Index);
        Assert.Equal(2, flock.Nodes.Sum(node => node.StartRequests));
    }

    [Theory]
    [InlineData(
        KernelActionKind.OomKill,
        true,
        "web1.0 on n1 had a process killed for lack of memory in the last ten minutes."
    )]
    [InlineData(KernelActionKind.OomKill, false, "")]
    [InlineData(KernelActionKind.Throttled, true, "")]
    public void A_recent_kill_of_a_child_is_a_trouble_although_the_instance_serves(
        KernelActionKind kind,
        bool isRecent,
        string text
    )
    {
        _flock.Apply("run web1");
        _flock.RunUntil("done");
        _flock.Running("web1")[0].Status.KernelActions.Add(new KernelAction { Kind = kind, Recent = isRecent });
        _flock.Run(2);

        Assert.Equal(
            text,
            string.Concat(
                StateView.Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true }).Troubles.Select(it => it.Text)
            )
        );
    }

    [Fact]
    public void A_drain_whose_replacement_crashes_everywhere_says_so_and_its_end_keeps_the_instance_that_serves()
    {
        _flock.Apply("run web1");
        _flock.RunUntil("done");
        var (pids, drain) = (_flock.Pids("web1"), Intent.IntentKeys.Drains + _flock.Nodes[0].Id);
        _flock.Nodes[1..].ForEach(node => node.Crashes.Add("web1"));
        _flock.Write(drain, []);
        _flock.Run(30);
        Assert.True(_flock.State.Services[0].ReplacementStuck);
        Assert.Matches(@"^web1.0 on n\d+ keeps crashing: exit code 3$", _flock.State.Services[0].Replacement);

        _flock.Write(drain, null);
        _flock.Run(5);
        Assert.False(Assert.Single(_flock.State.Instances).Outdated);
        Assert.Equal(pids, _flock.Pids("web1"));
    }

    [Fact]
    public void A_count_that_is_raised_again_fills_the_gap()
    {
        var flock = new SimulatedFlock(3);
        flock.Apply("run web1 x3 apart node");
        flock.RunUntil("done");
        flock.Nodes[0].Crashes.Add("web1");
        flock.Run(10);
        flock.Apply("run web1 x2 apart node");
        flock.Run(10);
        var pids = flock.Pids("web1");

        flock.Nodes[0].Crashes.Clear();
        flock.Apply("run web1 x3 apart node");
        flock.Run(10);
        Assert.Equal([0, 1, 2], flock.Running("web1").Select(it => it.Status.Index).Order());
        Assert.Equal(pids, flock.Pids("web1").Intersect(pids));
    }

    private void UpgradeLaunchers() => _flock.Nodes.ForEach(node => node.Attributes["launcher-0.4"] = "");
}
