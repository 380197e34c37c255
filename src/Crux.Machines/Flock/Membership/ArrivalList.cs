namespace Crux.Machines.Flock.Membership;

/// <summary>Gathers <see cref="Arrivals"/> over the blocks of a message. A rumour has one or two in each of dozens, and they are announced for less together.</summary>
internal sealed class ArrivalList
{
    private const int Max = 2 * BlockId.Slots;

    private readonly BlockArrivals[] _blocks = new BlockArrivals[Max];
    private readonly ulong[] _salts = new ulong[Max];
    private int _blockCount;
    private int _count;

    public bool IsEmpty => _count == 0;

    /// <summary>Whether another whole block might not fit.</summary>
    public bool IsFull => _count > Max - BlockId.Slots;

    /// <summary>Where the salts of the next ones go.</summary>
    public Span<ulong> Room => _salts.AsSpan(_count);

    public Arrivals All => new(_blocks.AsSpan(0, _blockCount), _salts.AsSpan(0, _count));

    /// <summary>Adds those at these slots, one at least, whose salts were written to <see cref="Room"/>.</summary>
    public void Add(in BlockId block, in SlotSet slots)
    {
        ref var added = ref _blocks[_blockCount++];
        added.Block = block;
        added.Slots = slots;
        _count += slots.Count;
    }

    public void Clear() => (_blockCount, _count) = (0, 0);
}
