using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;
using Crux.Scheduling.Proctor;

namespace Crux.Placement.Tests.Healing;

/// <summary>What <c>crux status</c> says while instances of the release before have no address.</summary>
public sealed class AddressUpgradeTests
{
    private readonly SimulatedFlock _flock = SimulatedContainers.NewFlock(3);

    private IEnumerable<Trouble> Troubles =>
        StateView.Of(_flock.Proctor.Snapshot, new() { IncludeTroubles = true }).Troubles;

    [Fact]
    public void The_restart_is_offered_only_when_all_launchers_are_new_and_all_links_proved_and_nothing_moves()
    {
        _flock.Nodes[2].Attributes.Remove(NodeNeeds.CurrentLauncher);
        RunWithoutAddresses("run web1 x2", "run db1");
        var pids = _flock.Pids("web1");
        _flock.Nodes[1].Attributes[NodeNeeds.UnprovedLinks] = "yes";
        AssertSays("addresses-wait", "wait for the new daemon and launcher on n3. Install");

        _flock.Nodes[2].Attributes[NodeNeeds.CurrentLauncher] = "yes";
        AssertSays("addresses-wait", "wait for the links of n2 to answer. If this lasts, run 'crux doctor' on n2.");

        _flock.Nodes[1].Attributes.Remove(NodeNeeds.UnprovedLinks);
        AssertSays("addresses-ready", "of db1, web1 have no address");
        AssertSays("addresses-ready", "Run 'crux restart db1 --wait', and then");
        Assert.Equal(pids, _flock.Pids("web1"));
        Assert.Equal(3, _flock.Nodes.Sum(node => node.StartRequests));
    }

    [Fact]
    public void The_offer_ends_with_the_last_restart()
    {
        RunWithoutAddresses("run web1 x2");
        AssertSays("addresses-ready", "Run 'crux restart web1 --wait'.");

        _flock.Write(IntentKeys.Restarts + "web1", []);
        _flock.Run(120);

        Assert.Empty(Troubles);
    }

    [Fact]
    public void Only_ten_services_are_named()
    {
        RunWithoutAddresses(Enumerable.Range(10, 12).Select(number => $"run web{number}"));

        AssertSays("addresses-ready", "web18, web19 and 2 more have");
    }

    [Fact]
    public void A_job_needs_no_restart_and_an_old_launcher_alone_is_no_trouble()
    {
        _flock.Nodes[2].Attributes.Remove(NodeNeeds.CurrentLauncher);
        RunWithoutAddresses("once migrate1");

        Assert.Single(_flock.Running("migrate1"));
        Assert.Empty(Troubles);
    }

    [Fact]
    public void A_backup_does_not_take_the_attribute_for_an_operators() =>
        Assert.True(NodeNeeds.IsOwn(NodeNeeds.UnprovedLinks));

    private void RunWithoutAddresses(params IEnumerable<string> statements)
    {
        _flock.Apply(string.Join('\n', statements.Select(it => it + """ { exec "/app" }""")));
        _flock.Run(30);
        foreach (var status in _flock.Nodes.SelectMany(node => node.Running))
            status.LacksAddress = true;
        _flock.Run(5);
    }

    private void AssertSays(string kind, string text)
    {
        _flock.Run(30);
        var trouble = Assert.Single(Troubles);
        Assert.Equal(kind, trouble.Kind);
        Assert.Contains(text, $"{trouble.Text} {trouble.Advice}");
    }
}
