using System.Numerics;

namespace Crux.Machines.Flock.Election;

/// <summary>
/// The name of a history of elected leaders. Names are ordered, and where two unsealed lineages meet the greater one goes on: the same
/// everywhere, whoever meets whom first, and for ever. So it doesn't depend on anything that changes.
/// </summary>
/// <remarks>The first byte grows with the number of members that stood behind it at first, so that a few seldom prevail over many; the rest is chance.</remarks>
internal static class Lineage
{
    private const int RankShift = 56;

    /// <summary>A new name for a lineage that begins with so many members, greater than <paramref name="above"/>.</summary>
    public static Id128 Mint(SeededRandom random, int members, Id128 above = default)
    {
        var rank = (byte)(BitOperations.Log2((uint)Math.Max(members, 1)) + 1);
        if (above != 0)
            rank = Math.Max(rank, (byte)Math.Min(RankOf(above) + 1, byte.MaxValue));
        var chance = new UInt128(random.NextUInt64(), random.NextUInt64()) >> 8;
        return new Id128(((ulong)rank << RankShift) | (ulong)(chance >> 64), (ulong)chance);
    }

    /// <summary>What its first byte says.</summary>
    public static byte RankOf(Id128 lineage) => (byte)(lineage.High >> RankShift);
}
