using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Authority;

/// <summary>An order that a member did not get when it was pushed comes within seconds, and not with the next comparison of a flock at rest.</summary>
public sealed class MissedOrderStories
{
    private const ulong Seeds = 8;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(4);

    /// <summary>After forty minutes nobody remembers having given it up, so it comes back in the life that it had.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(40)]
    public void Who_was_cut_off_has_what_was_ordered_meanwhile_soon_after_it_is_back(int minutes)
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(Seeds); seed++)
        {
            var flock = AtRest(seed, 3);
            var apart = flock.Nodes[^1].Address;
            flock.Filter = (from, to, _) => from.Address != apart && to != apart;
            OrderAndMend(flock, TimeSpan.FromMinutes(minutes), seed);
        }
    }

    /// <summary>It may keep its view, so that nothing grows when it is let in again.</summary>
    [Fact]
    public void So_has_one_that_was_evicted_for_hearing_badly()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(Seeds); seed++)
        {
            var (flock, chance) = (AtRest(seed, 20), new Random(1));
            var sick = flock.Nodes[^1].Address;
            flock.Filter = (_, to, _) => to != sick || chance.Next(5) == 0;
            OrderAndMend(flock, TimeSpan.FromSeconds(12), seed);
        }
    }

    [Fact]
    public void Of_more_orders_at_once_than_are_pushed_none_waits_for_long()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(Seeds); seed++)
        {
            var flock = AtRest(seed, 5);
            var orders = Enumerable.Range(0, 2 * OrderExchange.MaxUnderWay).Select(_ => Give(flock)).ToList();
            Assert.True(flock.RunUntil(() => flock.Nodes.All(node => orders.All(node.Machine.Orders.Holds)), Soon), $"seed {seed}");
        }
    }

    // With an order in every book: who holds none asks often anyway.
    private static TestFlock AtRest(ulong seed, int size)
    {
        var flock = new TestFlock(seed) { Loss = 0.01 };
        flock.Start(Enumerable.Range(1, size));
        Assert.True(flock.RunUntil(flock.IsAtOneInNumber, Patience));
        Assert.Null(flock.Seal(flock.Nodes[0], (uint)size));
        Assert.True(flock.RunUntil(() => flock.Nodes.All(node => node.Machine.Sealing.Uuid != 0), Patience));
        Give(flock);
        flock.Run(TimeSpan.FromSeconds(20));
        return flock;
    }

    private static void OrderAndMend(TestFlock flock, TimeSpan mendedAfter, ulong seed)
    {
        flock.Run(TimeSpan.FromSeconds(10));
        var order = Give(flock);
        flock.Run(mendedAfter);
        Assert.False(flock.Nodes[^1].Machine.Orders.Holds(order), $"seed {seed}: it was not away");
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => flock.Nodes.All(node => node.View.Size == flock.Nodes.Count), Patience), $"seed {seed}: it did not come back");
        Assert.True(flock.RunUntil(() => flock.Nodes[^1].Machine.Orders.Holds(order), Soon), $"seed {seed}");
    }

    private static OperatorOrder Give(TestFlock flock)
    {
        var order = flock.Order(flock.Nodes[0], OrderKind.Approve, OrderNodes.Write([new NodeId(1, 2)]));
        Assert.Null(flock.Place(flock.Nodes[0], order));
        return order;
    }
}
