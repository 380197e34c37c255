using Crux.Launcher.Networks;

namespace Crux.Picket.Networks;

/// <summary>Hands out the addresses of a node's blocks in turn, so that one is used again as late as possible. It does no IO.</summary>
/// <param name="turn">Where it begins.</param>
internal sealed class AddressPool(int turn)
{
    /// <summary>With fewer free addresses the node takes another block, so that none is used again at once.</summary>
    public const int Spare = 8;

    /// <summary>The free addresses. The first of each block is left to the router.</summary>
    public static List<uint> ListFree(IEnumerable<uint> blocks, IReadOnlySet<uint> used) =>
        [.. AddressesOf(blocks).Where(address => !used.Contains(address))];

    /// <summary>Null if all are in use.</summary>
    public uint? Take(IEnumerable<uint> blocks, IReadOnlySet<uint> used)
    {
        var all = AddressesOf(blocks).ToList();
        for (var tries = 0; tries < all.Count; tries++)
        {
            turn = (turn + 1) % all.Count;
            if (!used.Contains(all[turn]))
                return all[turn];
        }
        return null;
    }

    private static IEnumerable<uint> AddressesOf(IEnumerable<uint> blocks) =>
        blocks.SelectMany(block => Enumerable.Sequence(block + 1, block + InstanceRange.BlockSize - 1, 1u));
}
