using Crux.Gateway;
using Crux.Launcher.Routing;
using Crux.Picket.Networks;
using Crux.Picket.Tests.Lab;

namespace Crux.Picket.Tests;

/// <summary>What nodes tell each other and their routers. The first has a caller, and the others have what it uses.</summary>
public sealed class LinkTests
{
    private readonly LinkedNode[] _flock = [new(1), new(2), new(3)];
    private readonly Target _caller;

    public LinkTests() => _caller = One.Start("app1_0", place: 1, Readiness.Active, "db1");

    private LinkedNode One => _flock[0];

    private LinkedNode Two => _flock[1];

    private LinkedNode Three => _flock[2];

    [Fact]
    public void A_name_leads_to_another_node_only_once_that_admits_the_caller()
    {
        var db = Two.Start("db1_0", place: 1, Readiness.Running);
        var other = Two.Start("bank1_0", place: 2);
        One.Step(_flock);
        var step = One.Machine.Serial;
        One.Call(Two);
        Two.Step(_flock);
        One.Step(_flock);

        Assert.Equal([_caller.Address], Two.CallersOf(db));
        Assert.Empty(Two.CallersOf(other));
        Assert.Empty(One.Choices);
        Assert.False(One.Machine.IsKnownSince(step));

        Two.Answer(One);
        One.Step(_flock);

        Assert.Equal([db.Address], One.Choices);
        Assert.True(One.Machine.IsKnownSince(step));
        Assert.Equal(Two.Machine.Report.Key, Assert.Single(One.Plan.Peers).Key);
    }

    [Fact]
    public void A_stopping_instance_is_offered_until_the_callers_router_has_dropped_it()
    {
        var old = Two.Start("db1_0", place: 1);
        var next = Three.Start("db1_1", place: 1, Readiness.Staged);
        Settle();
        Assert.Equal([old.Address], One.Choices);

        old.Readiness = Readiness.Stopping;
        Two.Step(_flock);
        Two.Answer(One);
        One.Call(Two);
        Two.Step(_flock);
        Assert.Equal([old.Id], Two.Plan.OfferedIds);

        Settle();
        Assert.Empty(Two.Plan.OfferedIds);
        Assert.Equal([next.Address], One.Choices);
        // Its open connections go on.
        Assert.Contains(old.Address, One.Plan.Services[0].Instances);
        Assert.Equal([_caller.Address], Two.CallersOf(old));

        Two.Instances.Clear();
        Settle();
        Assert.Null(One.PeerOf(Two));
    }

    [Fact]
    public void A_restarted_daemon_without_a_leader_changes_no_rule()
    {
        Two.Start("db1_0", place: 1);
        Settle();
        foreach (var node in _flock[..2])
        {
            var before = Script(node);

            node.Restart();
            node.Step([node], hasRegistry: false);

            Assert.Equal(before, Script(node));
            Assert.Single(node.Plan.Peers);
        }
    }

    [Fact]
    public void A_node_that_is_away_does_not_reach_the_next_holder_of_an_address_and_delays_no_stop()
    {
        var first = Two.Start("db1_0", place: 1);
        Settle();
        Two.PeerOf(One)!.Calling!.Lose(now: 0);
        Two.Step(_flock);
        Assert.Equal([_caller.Address], Two.CallersOf(first));
        Assert.Empty(Two.Plan.OfferedIds);

        Two.Instances.Clear();
        var second = Two.Start("db1_1", place: 1);
        Two.Step(_flock);
        Assert.Empty(Two.CallersOf(second));

        Settle();
        Assert.Equal([_caller.Address], Two.CallersOf(second));
    }

    [Fact]
    public void The_instances_of_a_silent_node_come_last_and_go_after_a_while_or_when_it_is_shut_out()
    {
        var far = Two.Start("db1_0", place: 1);
        var near = Three.Start("db1_0", place: 1);
        Settle();
        One.PeerOf(Two)!.Called!.Lose(now: 0);

        One.Step(_flock);
        Assert.Equal([near.Address], One.Choices);

        One.Step([One], shutOut: Three.Member.Id);
        Assert.Equal([far.Address], One.Choices);

        One.Step([One], GatewayFacts.MissingMs);
        Assert.Empty(One.Plan.Peers);
    }

    [Fact]
    public void A_silent_link_comes_last_and_a_dead_machine_is_cut_off_until_it_answers_again()
    {
        var far = Two.Start("db1_0", place: 1);
        var near = Three.Start("db1_0", place: 1);
        Settle();
        var healthy = One.Machine.Report;
        var silence = new Launcher.Protocol.LinkStatus { Key = Two.Machine.Report.Key, SilentMs = 3_000 };

        Assert.True(One.Machine.Hear(new(healthy) { Links = { silence } }));
        One.Step(_flock);
        Assert.Equal([near.Address], One.Choices);

        One.Step([One], shutOut: Three.Member.Id);
        Assert.Empty(One.Choices);
        One.PeerOf(Two)!.IsDead = true;
        One.Step([One]);
        Assert.Empty(One.Plan.Services[0].Instances);

        // The flock has not taken it back yet.
        One.PeerOf(Two)!.IsDead = false;
        One.Machine.Hear(healthy);
        One.Step([One]);
        Assert.Equal([far.Address], One.Choices);
    }

    [Fact]
    public void A_new_key_is_not_used_before_the_peer_has_it()
    {
        var db = Two.Start("db1_0", place: 1);
        Settle();

        One.ChangeKey();
        One.Step(_flock);
        Assert.Empty(One.Choices);
        Assert.Equal([db.Address], One.Plan.Services[0].Instances);

        Settle();
        Assert.Equal([db.Address], One.Choices);
    }

    [Fact]
    public void A_node_that_claims_the_addresses_of_another_gets_no_link()
    {
        Two.Start("db1_0", place: 1).Address = _caller.Address;
        Three.Block = One.Block;
        Three.Start("db1_0", place: 2);

        Settle();

        Assert.Empty(One.Choices);
        Assert.Empty(One.Plan.Peers);
        Assert.Equal(2, One.Machine.Planner!.Clashing.Count);
    }

    [Theory]
    [InlineData("Active Active Running Retiring Staged", "1 1 0 0 0")]
    [InlineData("Active Active Trial", "45000 45000 10000")]
    [InlineData("Trial Retiring Running", "1 0 0")]
    [InlineData("Running Staged Stopping", "0 1 0")]
    [InlineData("Running Running Stopping", "1 1 0")]
    [InlineData("Stopping", "0")]
    public void New_connections_go_to_the_best_instances_and_a_canary_gets_its_share(string states, string weights)
    {
        var targets = states
            .Split(' ')
            .Select((state, index) => One.Start("db1_0", index + 2, Enum.Parse<Readiness>(state)))
            .ToList();
        targets.ForEach(target => target.Share = target.Readiness == Readiness.Trial ? 0.1 : 0);

        One.Step(_flock);

        var chosen = One.Plan.Services[0].Choices.ToDictionary(choice => choice.Address, choice => choice.Weight);
        Assert.Equal(weights, string.Join(' ', targets.Select(target => chosen.GetValueOrDefault(target.Address))));
    }

    [Fact]
    public void The_rules_of_a_project_grow_with_its_services_and_not_with_their_square()
    {
        static int Size(int services)
        {
            var node = new LinkedNode(1);
            string[] names = [.. Enumerable.Range(0, services).Select(number => $"s{number}")];
            foreach (var (index, name) in names.Index())
                node.Start($"{name}_0", index + 1, Readiness.Active, names);
            node.Step([node]);
            return Script(node).Length;
        }

        Assert.InRange(Size(250), Size(25), 11 * Size(25));
    }

    private static string Script(LinkedNode node) => new RouterRules(node.Plan, "wg0").Script(new([], [], []));

    private void Settle()
    {
        for (var round = 0; round < 4; round++)
        {
            foreach (var node in _flock)
                node.Step(_flock);
            foreach (var other in _flock[1..])
            {
                One.Call(other);
                other.Answer(One);
            }
        }
    }
}
