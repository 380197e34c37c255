using Crux.Khan.Planning;

namespace Crux.Khan.Tests;

public sealed class PlannerTests
{
    /// <summary>n1, n2, … with 4 cores and 8 GiB, in three racks; the even ones have an nvme disk.</summary>
    public static List<PlanNode> Nodes(int count) =>
        [
            .. Enumerable
                .Range(1, count)
                .Select(i => new PlanNode(
                    new NodeId(0, (ulong)i),
                    $"n{i}",
                    $"r{i % 3}",
                    4_000,
                    8L << 30,
                    new Dictionary<string, string> { ["cores"] = $"{i}", [i % 2 == 0 ? "nvme" : "hdd"] = "yes" }
                )),
        ];

    private static PlanInput Input(string text, List<PlanNode> nodes, IEnumerable<ServicePlan>? before = null)
    {
        var list = KhanList.Read(text);
        Assert.Empty(list.Errors);
        return new PlanInput(list.Services, nodes, Slots(before ?? []));
    }

    private static List<Slot> Slots(IEnumerable<ServicePlan> plans) => [.. plans.SelectMany(plan => plan.Slots)];

    private static string Where(IEnumerable<ServicePlan> plans, string service) =>
        string.Join(
            ' ',
            plans.Single(plan => plan.Service.Name == service).Slots.Select(slot => slot.Node.Low).Order()
        );

    [Theory]
    [InlineData("run a1", "1")]
    [InlineData("run a1 x8", "1 1 2 2 3 4 5 6")]
    [InlineData("run a1 on all", "1 2 3 4 5 6")]
    [InlineData("run a1 on label(nvme) where cores > 2", "4 6")]
    [InlineData("run a1 on not (name in [\"n1\", \"n2\"] or rack == \"r0\")", "4 5")]
    [InlineData("run a1 on name ~ \"*3\"", "3")]
    [InlineData("run a1 on zone != \"a\" and memory >= 8GiB and cores <= 1", "1")]
    [InlineData("let fast = label(nvme)\nrun a1 x(size(fast) * 2 - 4) where fast", "2 4")]
    [InlineData("run a1 x10% min 2", "1 2")]
    [InlineData("run a1 x50% max 1", "1")]
    [InlineData("run a1 x(1 - 5)", "")]
    [InlineData("run a1 x2 prefer cores >= 5", "5 6")]
    [InlineData("run a1 prefer cores >= 5 (10), label(hdd) (-20)", "6")]
    [InlineData("run a1 on nodes(z1)\nrun z1 where cores >= 6", "6")]
    [InlineData("run a1 x2 near z1\nrun z1 where cores >= 6", "3 6")]
    [InlineData("run a1 x5 apart rack", "1 2 3")]
    [InlineData("run a1 x9 where cores < 3 { cpu 2 }", "1 1 2 2")]
    [InlineData("run a1 x3 where cores < 3 { port web = 80 }", "1 2")]
    public void A_statement_selects_the_nodes_that_it_describes(string text, string nodes) =>
        Assert.Equal(nodes, Where(Planner.Plan(Input(text, Nodes(6))), "a1"));

    [Fact]
    public void The_plan_tells_how_many_nodes_each_rule_removed()
    {
        var nodes = Nodes(9);
        nodes[7] = nodes[7] with { IsDraining = true };
        nodes[3] = nodes[3] with { MemoryBytes = 1 << 30 };
        var input = Input("run a1 x3 where label(nvme) and cores > 2 apart node { memory 2GiB }", nodes);
        var plan = Planner.Plan(input).Single();
        Assert.Equal(2, plan.Unplaced);
        Assert.Equal(
            [
                ("draining", 1),
                ("where label(nvme)", 5),
                ("where cores > 2", 1),
                ("not enough free memory", 1),
                ("apart node", 1),
            ],
            plan.Rules
        );
        Assert.Contains(
            ("refused by the node: disk full", 1),
            Planner.Plan(input with { Refusals = [("a1", nodes[5].Id, "disk full")] }).Single().Rules
        );
    }

    [Fact]
    public void A_new_service_does_not_push_out_one_that_runs()
    {
        var before = Planner.Plan(Input("run z1 { cpu 3 }", Nodes(1)));
        var after = Planner.Plan(Input("run z1 { cpu 3 }\nrun a1 { cpu 3 }", Nodes(1), before));
        Assert.Equal(("1", ""), (Where(after, "z1"), Where(after, "a1")));
    }

    [Fact]
    public void Rebalancing_fills_new_nodes_a_few_moves_at_a_time_and_comes_to_rest()
    {
        const string Text = "run a1 x6\nrun b1\nrun c1\nrun d1 x2 apart rack\nrun e1\nrun f1";
        var plans = Planner.Plan(Input(Text, Nodes(2)));
        Assert.Equal(Slots(plans), Slots(Planner.Plan(Input(Text, Nodes(6), plans))));
        for (var round = 0; round < 10; round++)
        {
            var next = Planner.Plan(Input(Text, Nodes(6), plans) with { MaxRebalanceMoves = 2 });
            Assert.InRange(Slots(next).Except(Slots(plans)).Count(), 0, round < 9 ? 2 : 0);
            plans = next;
        }
        Assert.All(Slots(plans).CountBy(slot => slot.Node), node => Assert.Equal(2, node.Value));
    }

    // The planner scans the nodes for a few instances, and builds heaps for many.
    [Theory]
    [InlineData("")]
    [InlineData("apart node")]
    [InlineData("prefer label(nvme)")]
    [InlineData("where cores > 5 { cpu 2 }")]
    public void The_first_instances_go_to_the_same_nodes_whatever_the_count(string rules)
    {
        var before = Planner.Plan(Input("run z1 x7 where cores < 12 { cpu 3 }", Nodes(20)));

        Assert.Equal(SlotsOf(count: 12).Take(8), SlotsOf(count: 8));

        IEnumerable<Slot> SlotsOf(int count) =>
            Planner
                .Plan(Input($"run z1 x7 where cores < 12 {{ cpu 3 }}\nrun a1 x{count} {rules}", Nodes(20), before))
                .Single(plan => plan.Service.Name == "a1")
                .Slots;
    }

    [Fact]
    public void Random_plans_keep_their_rules_do_not_depend_on_order_and_move_only_what_lost_its_node()
    {
        var random = new Random(5);
        for (var round = 0; round < 200; round++)
        {
            var nodes = Nodes(random.Next(2, 20));
            var text = string.Concat(
                Enumerable
                    .Range(0, random.Next(1, 8))
                    .Select(i =>
                        $"run s{i} x{random.Next(12)} where cores > {random.Next(4)} {(random.Next(3) == 0 ? "apart rack" : "")} {{ cpu {random.Next(1, 3)} }}\n"
                    )
            );
            var input = Input(text, nodes);
            var plans = Planner.Plan(input);
            Assert.Equal(
                Slots(plans),
                Slots(
                    Planner.Plan(
                        input with
                        {
                            Services = [.. input.Services.Reverse()],
                            Nodes = [.. nodes.OrderBy(_ => random.Next())],
                        }
                    )
                )
            );
            Assert.Equal(Slots(plans), Slots(Planner.Plan(Input(text, nodes, plans))));

            var lost = nodes[random.Next(nodes.Count)];
            var after = Planner.Plan(Input(text, [.. nodes.Except([lost])], plans));
            Assert.All(Slots(plans).Except(Slots(after)), slot => Assert.Equal(lost.Id, slot.Node));
            Assert.All(after.Where(plan => plan.Service.Apart.Count > 0), plan =>
                Assert.Distinct(plan.Slots.Select(slot => slot.Node.Low % 3))
            );
            Assert.All(nodes, node =>
                Assert.InRange(
                    after.Sum(plan => plan.Service.Program.CpuMillis * plan.Slots.Count(slot => slot.Node == node.Id)),
                    0,
                    4_000
                )
            );
        }
    }
}
