using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

public sealed class BlockIndexTests
{
    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 0)]
    [InlineData(37, 0)]
    [InlineData(128, 0)]
    [InlineData(255, 0)]
    [InlineData(1, 2)]
    public void Blocks_are_found_in_their_order_with_gaps_or_without_and_however_far_apart(ulong apart, int strangers)
    {
        BlockId[] elsewhere = [new(0, 1_002, 8), new(1, 1_002, 7)];
        BlockId[] all = [.. Enumerable.Range(0, 9).Select(number => new BlockId(0, 1_000 + ((ulong)number * apart), 7)), .. elsewhere[..strangers]];
        var (index, model, random) = (new BlockIndex(), new SortedDictionary<BlockId, ViewBlock>(), new SeededRandom(apart));
        for (var step = 0; step < 3_000; step++)
        {
            var id = all[random.Next(all.Length)];
            // It fills and it empties, by turns.
            var isFilling = (step / 50 % 2 == 0) == (random.Next(8) > 0);
            if (isFilling && !model.ContainsKey(id))
                index.Add(model[id] = new ViewBlock(id));
            else if (!isFilling && model.Remove(id, out var gone))
                index.Remove(gone);
            Assert.Equal(model.Values, index);
            Assert.Equal(model.Keys, Enumerable.Range(0, index.Count).Select(index.IdAt));
            foreach (var sought in all)
            {
                Assert.Same(model.GetValueOrDefault(sought), index.Find(sought));
                Assert.Equal(model.Keys.Count(held => held.CompareTo(sought) < 0), index.PlaceOf(sought));
            }
        }
    }
}
