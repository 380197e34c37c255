using Crux.Placement.Tests.Simulation;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Healing;

/// <summary><c>restart unhealthy</c>.</summary>
public sealed class UnhealthyTests
{
    private const string Rule = "restart unhealthy for 30s";

    private readonly SimulatedFlock _flock = new(4);

    private int Starts => _flock.Nodes.Sum(node => node.StartRequests);

    private string Why =>
        string.Join(' ', StateView.Of(_flock.Proctor.Snapshot, new() { Service = "web1" }).Services[0].Healing);

    [Theory]
    [InlineData("")]
    [InlineData("volume data")]
    [InlineData("exclusive")]
    public void An_instance_that_stays_unhealthy_is_replaced_on_its_node_after_its_time(string setting)
    {
        Start($"run web1 {{\n{Rule}\n{setting}\n}}");
        var (node, frozen) = Assert.Single(_flock.Running("web1"));
        node.Frozen.Add(frozen.Pid);

        _flock.Run(29);
        Assert.Equal(1, Starts);
        _flock.Run(30);
        Assert.Equal((1, 2, node.Name), (_flock.Serving("web1"), Starts, _flock.Where("web1")));
        var why = StateView.Of(_flock.Proctor.Snapshot, new() { Service = "web1" }).Services[0];
        Assert.StartsWith(
            "The scheduler has restarted web1.0, because it stayed unhealthy",
            Assert.Single(why.Healing)
        );
    }

    [Fact]
    public void Without_the_rule_it_is_left_alone_and_adding_the_rule_restarts_only_it()
    {
        Start("run web1 x2");
        _flock.Nodes[0].Frozen.Add(_flock.Pids("web1")[0]);
        _flock.Run(600);
        Assert.Equal(2, Starts);
        var trouble = Assert.Single(StateView.Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true }).Troubles);
        Assert.Equal("web1 has 1 of 2 serving: web1.0 on n1 is unhealthy.", trouble.Text);

        _flock.Apply($"run web1 x2 {{ {Rule} }}");
        _flock.Run(60);
        Assert.Equal((2, 3), (_flock.Serving("web1"), Starts));
    }

    [Fact]
    public void One_that_recovers_in_time_is_not_restarted()
    {
        Start($"run web1 {{ {Rule} }}");
        for (var round = 0; round < 5; round++)
        {
            _flock.Nodes[0].FailsChecks.Add("web1");
            _flock.Run(25);
            _flock.Nodes[0].FailsChecks.Clear();
            _flock.Run(2);
        }

        Assert.Equal(1, Starts);
    }

    [Fact]
    public void When_all_instances_turn_unhealthy_a_tenth_is_restarted_in_30_seconds()
    {
        Start($"run web1 x20 {{ {Rule} }}");
        _flock.Nodes.ForEach(node => node.FailsChecks.Add("web1"));
        _flock.Run(115);
        Assert.Equal(20 + 6, Starts);

        _flock.Nodes.ForEach(node => node.FailsChecks.Clear());
        _flock.Run(600);
        Assert.Equal((20, 20 + 6), (_flock.Serving("web1"), Starts));
    }

    [Fact]
    public void When_many_services_turn_unhealthy_the_flock_restarts_three_instances_in_10_seconds()
    {
        var names = Enumerable.Range(1, 30).Select(number => $"web{number}").ToList();
        Start(string.Join('\n', names.Select(name => $"run {name} {{\nexec \"/web\"\n{Rule}\n}}")));
        _flock.Nodes.ForEach(node => node.FailsChecks.UnionWith(names));
        _flock.Run(58);

        Assert.Equal(30 + 9, Starts);
    }

    [Fact]
    public void A_restart_that_the_node_refuses_is_told_as_due_until_it_has_happened()
    {
        Start($"run web1 where name == \"n1\" {{ {Rule} }}");
        var pids = _flock.Pids("web1");
        _flock.Nodes[0].Frozen.Add(pids[0]);
        _flock.Nodes[0].DiskProblem = "No space left on device.";
        _flock.Invariant = () => Assert.DoesNotContain("The scheduler has", Why);
        _flock.Run(300);
        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal(
            "web1.0 is due for a restart, because it stayed unhealthy. It still runs, because n1 refuses a new one: No space left on device.",
            Why
        );

        _flock.Invariant = () => { };
        _flock.Nodes[0].DiskProblem = null;
        _flock.RunUntil(() => _flock.Serving("web1") == 1);
        Assert.Equal("The scheduler has restarted web1.0, because it stayed unhealthy.", Why);
    }

    [Theory]
    [InlineData("")]
    [InlineData("exclusive")]
    public void One_that_hangs_at_each_start_on_one_node_goes_to_another_at_its_third_restart(string setting)
    {
        _flock.Nodes[0].FailsChecks.Add("web1");
        _flock.Apply($"run web1 {{\n{Rule}\n{setting}\n}}");
        _flock.Run(700);

        Assert.Equal((1, 3, 4), (_flock.Serving("web1"), _flock.Nodes[0].StartRequests, Starts));
        Assert.Contains("web1.0 has left n1, where restarts did not make it healthy.", Why);
    }

    [Theory]
    [InlineData("x2 apart node", "", 2)]
    [InlineData("", "volume data", 1)]
    [InlineData("", "", 3)]
    public void What_hangs_everywhere_stays_on_its_nodes_and_a_single_instance_tries_three(
        string count,
        string setting,
        int nodes
    )
    {
        _flock.Nodes.ForEach(node => node.FailsChecks.Add("web1"));
        _flock.Apply($"run web1 {count} {{\n{Rule}\n{setting}\n}}");
        _flock.Run(3_000);

        Assert.Equal(nodes, _flock.Nodes.Count(node => node.StartRequests > 0));
        Assert.InRange(Starts, 13, 30);
    }

    private void Start(string list)
    {
        _flock.Apply(list);
        _flock.RunUntil("done");
        _flock.Run(3);
    }
}
