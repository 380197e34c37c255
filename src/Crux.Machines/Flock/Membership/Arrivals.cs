namespace Crux.Machines.Flock.Membership;

/// <summary>
/// Members that come into a view together: reachable, in their first life, and at addresses of which nothing was held. That is
/// what nine in ten changes of a view are.
/// </summary>
public readonly ref struct Arrivals
{
    internal Arrivals(ReadOnlySpan<BlockArrivals> blocks, ReadOnlySpan<ulong> salts)
    {
        Blocks = blocks;
        Salts = salts;
    }

    /// <summary>How many they are; a witness hears of one at least.</summary>
    public int Count => Salts.Length;

    /// <summary>Where they live, in the order in which they came.</summary>
    public ReadOnlySpan<BlockArrivals> Blocks { get; }

    internal ReadOnlySpan<ulong> Salts { get; }

    /// <summary>The coming of one of them, as any other change is told. A walk over <see cref="Blocks"/>.</summary>
    public LifeChange ChangeOf(int index) => new(AddressOf(index), MemberRecord.FirstLife, Salts[index], IsLive: true, IsEvicted: false, null, 0);

    internal MemberRecord RecordOf(int index) => new(AddressOf(index), MemberRecord.FirstLife, RecordStatus.Alive, Salts[index]);

    private NetAddress AddressOf(int index)
    {
        var place = 0;
        for (int count; index >= (count = Blocks[place].Slots.Count); place++)
            index -= count;
        return Blocks[place].Block.Slot((byte)Blocks[place].Slots.At(index));
    }
}
