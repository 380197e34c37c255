using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Membership;

/// <summary>A block beside an array with a record in each slot that goes through the same.</summary>
public sealed class ViewBlockTests
{
    private const int Steps = 3_000;

    private static readonly BlockId Id = BlockId.Of(NetAddress.V4(0x0A01_0200, 23123));

    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    [InlineData(4, true)]
    [InlineData(5, true)]
    public void Whatever_is_set_and_removed_it_holds_what_an_array_of_records_holds(ulong seed, bool hasKnownBoots)
    {
        var random = new SeededRandom(seed);
        var boots = new KnownBoots();
        if (hasKnownBoots)
            boots.Reserve(Id.Slot(0));
        var block = new ViewBlock(Id, boots.Of(Id));
        var model = new MemberRecord?[BlockId.Slots];
        for (var step = 0; step < Steps; step++)
        {
            var slot = random.Next(BlockId.Slots);
            // Fills up in the first half, so that it grows to all 256; then it empties.
            if (random.Next(4) != 0 == step < Steps / 2)
            {
                // Salts of which each slot sees one again and again, and none is 0 more often than others: some are the known boot's, some another's.
                var record = new MemberRecord(Id.Slot((byte)slot), (uint)(random.Next(5) + (byte.MaxValue * random.Next(2))), (RecordStatus)random.Next(4), (ulong)random.Next(3));
                if (random.Next(4) == 0)
                    boots.Add(record.Address, record.Salt);
                block.Set(record, default);
                model[slot] = record;
            }
            else if (model[slot] is not null)
            {
                block.Remove(slot);
                model[slot] = null;
            }
            Same(model, block);
        }
    }

    [Fact]
    public void All_256_slots_fit_and_the_way_there_leaves_no_trace()
    {
        var random = new SeededRandom(4);
        var (up, down) = (new ViewBlock(Id), new ViewBlock(Id));
        var model = new MemberRecord?[BlockId.Slots];
        for (var slot = 0; slot < BlockId.Slots; slot++)
            model[slot] = new MemberRecord(Id.Slot((byte)slot), 1, RecordStatus.Alive, random.NextUInt64());
        for (var slot = 0; slot < BlockId.Slots; slot++)
        {
            up.Set(model[slot]!.Value, default);
            down.Set(model[BlockId.Slots - 1 - slot]!.Value, default);
        }
        Same(model, up);
        Same(model, down);
        for (var slot = 0; slot < BlockId.Slots; slot++)
            up.Remove(slot);
        Assert.Equal((0, 0ul), (up.HeldCount, up.Hash));
    }

    [Theory]
    [InlineData(1, (byte)RecordStatus.Unreachable, 7)]
    [InlineData(1, (byte)RecordStatus.Evicted, 7)]
    [InlineData(2, (byte)RecordStatus.Alive, 7)]
    [InlineData(1, (byte)RecordStatus.Alive, 1_000)]
    public void Known_boots_stay_as_they_were_when_the_first_of_their_block_becomes_something_else(uint incarnation, byte status, ulong salt)
    {
        var (boots, model, slots) = (new KnownBoots(), new MemberRecord?[BlockId.Slots], default(SlotSet));
        boots.Reserve(Id.Slot(0));
        byte[] places = [3, 7, 64, 255];
        foreach (var slot in places)
        {
            model[slot] = new MemberRecord(Id.Slot(slot), 1, RecordStatus.Alive, slot);
            boots.Add(Id.Slot(slot), slot);
            slots.Add(slot);
        }
        var block = new ViewBlock(Id, boots.Of(Id));
        block.Enter(slots, [.. places.Select(slot => (ulong)slot)]);
        Same(model, block);
        model[7] = new MemberRecord(Id.Slot(7), incarnation, (RecordStatus)status, salt);
        block.Set(model[7]!.Value, default);
        Same(model, block);
    }

    private static void Same(MemberRecord?[] model, ViewBlock block)
    {
        var hash = 0ul;
        for (var slot = 0; slot < BlockId.Slots; slot++)
        {
            var expected = model[slot];
            MemberRecord? held = block.TryGet(slot, out var record) ? record : null;
            if (held != expected || block.Held.Has(slot) != expected is not null
                || block.Live.Has(slot) != expected is { IsLive: true } || block.Reachable.Has(slot) != expected is { Status: RecordStatus.Alive })
                Assert.Fail($"Slot {slot} holds {held}; the model {expected}.");
            if (expected is { IsLive: true } live)
                hash += live.Hash;
        }
        Assert.Equal(hash, block.Hash);
        Assert.Equal(
            (model.Count(record => record is not null), model.Count(record => record is { IsLive: true }), model.Count(record => record is { Status: RecordStatus.Alive })),
            (block.HeldCount, block.LiveCount, block.ReachableCount));
        Assert.Equal((block.HeldCount, block.LiveCount, block.ReachableCount), (block.Held.Count, block.Live.Count, block.Reachable.Count));
    }
}
