using System.Numerics;
using System.Runtime.CompilerServices;

namespace Crux.Machines.Flock.Membership;

/// <summary>The <see cref="KnownBoots"/> of one block, by slot. The default one knows none.</summary>
internal readonly struct KnownBlock
{
    private const int WordsInLine = Prefetch.LineBytes / sizeof(ulong);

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

    /// <summary>Has the processor fetch the salts at these slots.</summary>
    public void FetchSalts(in SlotSet slots) => Fetch(slots, 0);

    /// <summary>The same for their hashes.</summary>
    public void FetchHashes(in SlotSet slots) => Fetch(slots, BlockId.Slots);

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void Fetch(in SlotSet slots, int first)
    {
        if (_words is not { } words)
            return;
        for (var octets = slots.Octets; octets != 0; octets &= octets - 1)
            Prefetch.Place(words, first + (WordsInLine * BitOperations.TrailingZeroCount(octets)) + (WordsInLine / 2));
    }
}
