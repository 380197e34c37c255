using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Gossip;

/// <summary>Which records of one block are under way to others, how often each is to be passed on, and in how many rounds this node still tells it.</summary>
/// <remarks>Both numbers lie bit by bit in sets of slots, so that nothing takes longer for 256 records than for one.</remarks>
internal sealed class BlockNews
{
    private SlotSet _hops1, _hops2, _hops4;
    private SlotSet _rounds1, _rounds2;

    /// <summary>Of which block; none where it is in reserve.</summary>
    public ViewBlock? Block { get; set; }

    /// <summary>Those that are still to be told.</summary>
    public SlotSet Slots => _rounds1.Or(_rounds2);

    public bool IsEmpty => Slots.IsEmpty;

    /// <summary>These are to be told in 1 to 3 rounds, and passed on 1 to 7 times; more often where that was said before.</summary>
    public void Tell(in SlotSet slots, int hops, int rounds)
    {
        var raised = slots;
        for (var more = hops + 1; more <= GossipCodec.Everywhere && !raised.And(Slots).IsEmpty; more++)
            raised = raised.Without(WithHops(more));
        Write(ref _hops1, raised, hops & 1);
        Write(ref _hops2, raised, hops & 2);
        Write(ref _hops4, raised, hops & 4);
        Write(ref _rounds1, slots, rounds & 1);
        Write(ref _rounds2, slots, rounds & 2);
    }

    /// <summary>Those that are to be passed on so often.</summary>
    public SlotSet WithHops(int hops) => Having(Having(Having(Slots, _hops1, hops & 1), _hops2, hops & 2), _hops4, hops & 4);

    /// <summary>These were told in one more round.</summary>
    /// <returns>How many need not be told again.</returns>
    public int Age(in SlotSet told)
    {
        var borrowing = told.Without(_rounds1);
        (_rounds1, _rounds2) = (_rounds1.Without(told).Or(borrowing), _rounds2.Without(borrowing));
        return told.Without(Slots).Count;
    }

    private static void Write(ref SlotSet digit, in SlotSet slots, int bit) => digit = bit == 0 ? digit.Without(slots) : digit.Or(slots);

    private static SlotSet Having(in SlotSet slots, in SlotSet digit, int bit) => bit == 0 ? slots.Without(digit) : slots.And(digit);
}
