using System.Diagnostics.CodeAnalysis;

namespace Crux.Machines.Flock.Membership;

/// <summary>Where those of some <see cref="Arrivals"/> live that came into one block of 256 addresses.</summary>
public struct BlockArrivals
{
    internal SlotSet Slots;
    internal BlockId Block;

    /// <summary>The block's first address.</summary>
    public readonly NetAddress First => Block.Slot(0);

    /// <summary>Four words with a bit for each address from that one on, the lowest first.</summary>
    [UnscopedRef]
    public readonly ReadOnlySpan<ulong> Bitmap => Slots;
}
