using Crux.Machines.Flock.Gossip;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class BlockNewsTests
{
    [Fact]
    public void Bit_by_bit_it_counts_as_numbers_do()
    {
        var (random, news, model) = (new SeededRandom(1), new BlockNews(), new (int Hops, int Rounds)[BlockId.Slots]);
        for (var step = 0; step < 500; step++)
        {
            var (hops, rounds) = (1 + random.Next(GossipCodec.Everywhere), 1 + random.Next(Rumors.Rounds));
            var told = Where(_ => random.Next(4) == 0);
            news.Tell(SetOf(told), hops, rounds);
            told.ForEach(slot => model[slot] = (Math.Max(hops, model[slot].Rounds > 0 ? model[slot].Hops : 0), rounds));
            var sent = Where(slot => model[slot].Rounds > 0 && random.Next(2) == 0);
            Assert.Equal(sent.Count(slot => --model[slot].Rounds == 0), news.Age(SetOf(sent)));
            for (hops = 1; hops <= GossipCodec.Everywhere; hops++)
                Assert.Equal(Where(slot => model[slot].Rounds > 0 && model[slot].Hops == hops), Where(slot => news.WithHops(hops).Has(slot)));
        }
    }

    private static List<int> Where(Func<int, bool> holds) => [.. Enumerable.Range(0, BlockId.Slots).Where(holds)];

    private static SlotSet SetOf(List<int> slots) => slots.Aggregate(default(SlotSet), (set, slot) => set.Or(SlotSet.Of(slot)));
}
