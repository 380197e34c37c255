namespace Crux.Machines.Flock.Membership;

/// <summary>
/// Members of one block that come into a view together: reachable, in their first life, and at addresses of which nothing was held. That is
/// what nine in ten changes of a view are.
/// </summary>
public readonly ref struct Arrivals
{
    private readonly BlockId _block;

    internal Arrivals(BlockId block, ReadOnlySpan<byte> slots, ReadOnlySpan<ulong> salts)
    {
        _block = block;
        Slots = slots;
        Salts = salts;
    }

    /// <summary>How many they are; a witness hears of one at least.</summary>
    public int Count => Slots.Length;

    /// <summary>The last bytes of their addresses, which differ in nothing else; ascending.</summary>
    public ReadOnlySpan<byte> Slots { get; }

    internal ReadOnlySpan<ulong> Salts { get; }

    /// <summary>Where one of them lives.</summary>
    public NetAddress AddressOf(int index) => _block.Slot(Slots[index]);

    /// <summary>The coming of one of them, as any other change is told.</summary>
    public LifeChange ChangeOf(int index) => new(AddressOf(index), MemberRecord.FirstLife, Salts[index], IsLive: true, IsEvicted: false, null, 0);

    internal MemberRecord RecordOf(int index) => new(AddressOf(index), MemberRecord.FirstLife, RecordStatus.Alive, Salts[index]);
}
