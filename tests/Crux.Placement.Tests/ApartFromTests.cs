using Crux.Intent;
using Crux.Placement.Tests.Simulation;
using Crux.Scheduling;

namespace Crux.Placement.Tests;

/// <summary>Services that run apart from each other share no node at any moment.</summary>
public sealed class ApartFromTests
{
    private readonly SimulatedFlock _flock = new(3);

    [Theory]
    [InlineData("apart from web1", "")]
    [InlineData("", "apart from db1")]
    public void They_stay_apart_through_an_update_a_drain_a_lost_node_and_a_rebalance(string ofDb, string ofWeb)
    {
        _flock.Invariant = AssertApart;
        _flock.Apply(List(ofDb, $"x3 {ofWeb}"));
        Settle(web: 3);

        _flock.Apply(List(ofDb, $"x3 {ofWeb}", program: "/new"));
        Settle(web: 3);
        _flock.Write(IntentKeys.Drains + _flock.Nodes[1].Id, []);
        Settle(web: 3);
        Assert.DoesNotContain("n2", _flock.Where("web1"), StringComparison.Ordinal);

        _flock.Write(IntentKeys.Drains + _flock.Nodes[1].Id, null);
        _flock.Nodes[0].PowerOff();
        Settle(web: 3);
        Assert.Equal("n2", _flock.Where("db1"));

        _flock.Nodes[0].PowerOn();
        _flock.Run(30);
        _flock.Write(IntentKeys.Rebalance, []);
        Settle(web: 3);
        Assert.Contains("n1", _flock.Where("web1"), StringComparison.Ordinal);
    }

    [Fact]
    public void An_instance_starts_only_after_the_other_has_exited()
    {
        _flock.Invariant = AssertApart;
        _flock.Apply(List("where name == \"n1\"", "where name == \"n1\" apart from db1"));
        Settle(web: 0);
        var rules = _flock.State.Services.Single(it => it.Name == "web1").Rules;
        Assert.Equal(("apart from db1", 1), (rules[^1].Rule, rules[^1].Removed));

        _flock.Nodes[0].IgnoresStop = true;
        _flock.Apply(List("where name == \"n2\"", "where name == \"n1\" apart from db1"));
        _flock.Run(5);
        _flock.Nodes[0].IgnoresStop = false;
        Settle(web: 1);
    }

    [Fact]
    public void A_new_rule_moves_one_instance_and_is_refused_if_none_can_move()
    {
        _flock.Apply(List("where name == \"n1\"", "where name == \"n1\""));
        Settle(web: 1);
        var pids = _flock.Pids("db1");

        var refused = _flock.Check(List("where name == \"n1\"", "where name == \"n1\" apart from db1"));
        Assert.Equal(["apart from db1"], Assert.Single(refused.Stops).Rules);

        _flock.Apply(List("where name == \"n1\"", "apart from db1"));
        Settle(web: 1);
        AssertApart();
        Assert.Equal(pids, _flock.Pids("db1"));
    }

    [Fact]
    public void A_rule_in_another_list_holds_until_it_is_removed()
    {
        _flock.Apply("run db1 on all { exec \"/db\" }", name: "data");
        _flock.Run(10);
        _flock.Apply("run web1 apart from db1 { exec \"/web\" }");
        _flock.Run(30);
        Assert.Equal((3, 0), (_flock.Serving("db1"), _flock.Serving("web1")));

        _flock.Apply("run web1 { exec \"/web\" }");
        _flock.Run(30);
        Assert.Equal(1, _flock.Serving("web1"));
    }

    [Fact]
    public void A_name_that_no_list_runs_is_refused()
    {
        var request = new PreviewRequest { List = SimulatedFlock.Body(List("", "apart from db2")) };

        var refusal = Assert.Throws<RefusalException>(() => _flock.Preview(request));

        Assert.Equal("'web1' runs apart from 'db2', which no list runs. Did you mean 'db1'?", refusal.Message);
    }

    private static string List(string ofDb, string ofWeb, string program = "/old") =>
        $"run db1 {ofDb} {{ exec \"{program}\" }}\nrun web1 {ofWeb} {{ exec \"{program}\" }}";

    private void Settle(int web)
    {
        _flock.Run(150);
        Assert.Equal((1, web), (_flock.Serving("db1"), _flock.Serving("web1")));
    }

    private void AssertApart() =>
        Assert.Empty(_flock.Running("db1").IntersectBy(_flock.Running("web1").Select(it => it.Node), it => it.Node));
}
