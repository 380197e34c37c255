namespace Crux.Machines.Flock.Membership;

/// <summary>The <see cref="KnownBoots"/> of one block, by slot. The default one knows none.</summary>
internal readonly struct KnownBlock
{
    // The salts, then the hashes.
    private readonly ulong[]? _words;

    private KnownBlock(ulong[] words) => _words = words;

    /// <summary>One to which boots can be added. Pinned memory lies apart from all else, so all of them take few pages.</summary>
    public static KnownBlock Create() => new(GC.AllocateArray<ulong>(2 * BlockId.Slots, pinned: true));

    /// <summary>Whether this is the boot that is known at a slot.</summary>
    public bool Holds(int slot, ulong salt) => _words is not null && _words[slot] == salt && salt != 0;

    /// <summary>Of a boot that it holds.</summary>
    public ulong SaltAt(int slot) => _words![slot];

    /// <summary>The <see cref="MemberRecord.Hash"/> of a boot that it holds, reachable and in its first life.</summary>
    public ulong HashAt(int slot) => _words![BlockId.Slots + slot];

    /// <summary>Nothing happens where there was another.</summary>
    public void Add(NetAddress address, ulong salt)
    {
        var slot = BlockId.SlotOf(address);
        if (_words?[slot] != 0)
            return;
        _words[BlockId.Slots + slot] = MemberRecord.HashOf(BlockId.Of(address).Key, slot, Life.First(salt));
        _words[slot] = salt;
    }
}
