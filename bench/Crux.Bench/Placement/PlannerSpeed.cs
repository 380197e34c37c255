using System.Diagnostics;
using Crux.Khan;
using Crux.Khan.Planning;
using static System.FormattableString;

namespace Crux.Bench.Placement;

/// <summary>The planner alone: 100 services with limits and a node filter, on 5,000 empty nodes in 125 racks.</summary>
internal static class PlannerSpeed
{
    private const int Nodes = 5_000,
        Racks = 125,
        Services = 100,
        Instances = 100_000;

    public static List<Row> Measure()
    {
        // The first run pays for compiling.
        Seconds(Instances);
        var (small, large) = (Seconds(Instances / 10), Seconds(Instances));
        return
        [
            new(
                "planning 100,000 instances of 100 services on 5,000 nodes",
                Invariant($"{Instances / large:N0} a second: {large:0.00} s"),
                ">= 50,000 a second",
                Instances / large >= 50_000
            ),
            new(
                "ten times the instances",
                Invariant($"{large / small:0.0}x the time: {large:0.00} s against {small:0.00} s"),
                "<= 15x",
                large / small <= 15
            ),
        ];
    }

    private static double Seconds(int instances)
    {
        var attributes = new Dictionary<string, string> { ["cores"] = "32" };
        var nodes = Enumerable
            .Range(0, Nodes)
            .Select(i => new PlanNode(
                new NodeId(0, (ulong)i),
                $"n{i}",
                $"r{i % Racks}",
                32_000,
                128L << 30,
                attributes
            ))
            .ToList();
        var list = KhanList.Read(
            string.Concat(
                Enumerable
                    .Range(0, Services)
                    .Select(i =>
                        $"run s{i} x{instances / Services} where cores >= 4 apart node {{\ncpu 1\nmemory 2GiB\n}}\n"
                    )
            )
        );
        var watch = Stopwatch.StartNew();
        var plans = Planner.Plan(new PlanInput(list.Services, nodes, []));
        var seconds = watch.Elapsed.TotalSeconds;
        var isSpread = plans.All(plan =>
            plan.Slots.CountBy(slot => slot.Node.Low % Racks)
                .All(rack => rack.Value <= (plan.Wanted + Racks - 1) / Racks)
        );
        return plans.Sum(plan => plan.Slots.Count) == instances && isSpread
            ? seconds
            : throw new InvalidOperationException("The plan is incomplete, or not spread over the racks.");
    }
}
