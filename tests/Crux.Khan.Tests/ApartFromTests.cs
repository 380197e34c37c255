using Crux.Khan.Planning;

namespace Crux.Khan.Tests;

public sealed class ApartFromTests
{
    [Fact]
    public void It_combines_with_other_clauses_and_names_services_of_its_horde()
    {
        var list = KhanList.Read("run a1 x2 apart from b1, c1_3 apart rack apart from b1 after b1", "team");

        var service = Assert.Single(list.Services);
        Assert.Equal([HordeNames.Qualify("team", "b1"), HordeNames.Qualify("team", "c1")], service.ApartFrom);
        Assert.Equal(["rack"], service.Apart);
    }

    [Theory]
    [InlineData("run a1 apart from")]
    [InlineData("run a1 apart from where cores > 1")]
    [InlineData("run a1 apart from { cpu 1 }")]
    public void Without_a_name_from_is_an_attribute(string text) =>
        Assert.Equal(["from"], Assert.Single(KhanList.Read(text).Services).Apart);

    [Theory]
    [InlineData("run a1 apart from a1", "can't run apart from itself")]
    [InlineData("run a1 apart from b1,", "the name of a service")]
    [InlineData("run a1 apart from c1\nrun b1\nrun c1 beside b1", "'c1' is a sidecar")]
    [InlineData("run a1\nrun b1\nrun c1 beside b1 apart from a1", "wherever its main service does")]
    public void A_rule_that_cannot_hold_is_an_error(string text, string message) =>
        Assert.Contains(message, KhanList.Read(text).Errors[0].Message, StringComparison.Ordinal);

    [Theory]
    [InlineData("run a1 x2 apart from b1\nrun b1", "a1 runs apart from b1")]
    [InlineData("run a1 x2\nrun b1 apart from a1", "apart from a1")]
    [InlineData("run a1 x2 apart from b1\nrun b1 apart from a1", "apart from a1")]
    public void Either_statement_closes_the_nodes_and_the_plan_names_the_rule(string text, string rule)
    {
        var crowded = Plan(text, nodes: 2)[1];
        var roomy = Plan(text, nodes: 3)[1];

        Assert.Equal((1, 0), (crowded.Unplaced, roomy.Unplaced));
        Assert.Equal([(rule, 2)], crowded.Rules);
        Assert.Equal([(rule, 2)], roomy.Rules);
    }

    [Fact]
    public void A_new_service_does_not_push_out_one_that_runs()
    {
        var plans = Plan("run a1\nrun b1 apart from a1", nodes: 1, On("b1", 1));

        Assert.Equal([On("b1", 1)], plans.SelectMany(plan => plan.Slots));
    }

    [Fact]
    public void Of_two_that_share_a_node_only_one_moves()
    {
        var plans = Plan("run a1\nrun b1 apart from a1", nodes: 3, On("a1", 1), On("b1", 1));

        Assert.Equal([On("a1", 2), On("b1", 1)], plans.SelectMany(plan => plan.Slots));
    }

    [Fact]
    public void A_node_that_the_other_service_is_leaving_gets_no_new_instance()
    {
        var plans = Plan("run a1 where name == \"n2\"\nrun b1 apart from a1", nodes: 2, On("a1", 1));

        Assert.Equal([On("a1", 2)], plans.SelectMany(plan => plan.Slots));
    }

    [Fact]
    public void A_volume_keeps_its_node_free_while_its_instance_is_missing()
    {
        var services = KhanList.Read("run a1\nrun b1 apart from a1 { volume data }").Services;

        var plans = Planner.Plan(new(services, PlannerTests.Nodes(2), []) { Bound = [(On("b1", 1), "its volume")] });

        Assert.Equal([On("a1", 2), On("b1", 1)], plans.SelectMany(plan => plan.Slots));
    }

    private static Slot On(string service, ulong node) => new(service, 0, new NodeId(0, node));

    private static IReadOnlyList<ServicePlan> Plan(string text, int nodes, params Slot[] present)
    {
        var list = KhanList.Read(text);
        Assert.Empty(list.Errors);
        return Planner.Plan(new PlanInput(list.Services, PlannerTests.Nodes(nodes), present));
    }
}
