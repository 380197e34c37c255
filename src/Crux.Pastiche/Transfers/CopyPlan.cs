using System.Buffers.Binary;
using System.Security.Cryptography;
using Crux.Contracts.Files;

namespace Crux.Pastiche.Transfers;

/// <summary>Chooses the nodes for further copies of a file.</summary>
internal static class CopyPlan
{
    /// <summary>
    /// Up to <paramref name="count"/> candidates, each from the rack with the fewest copies so far. Ties are broken by rendezvous hashing,
    /// so files spread evenly, and a put and a repair of one file tend to choose the same nodes.
    /// </summary>
    public static List<Member> Choose(
        Checksum sum,
        IEnumerable<string> heldRacks,
        IEnumerable<Member> candidates,
        int count
    )
    {
        var copies = heldRacks.CountBy(rack => rack).ToDictionary();
        var left = candidates.OrderBy(member => Rank(sum, member.Id)).ToList();
        var chosen = new List<Member>();
        while (chosen.Count < count && left.MinBy(member => copies.GetValueOrDefault(member.Rack)) is { } best)
        {
            chosen.Add(best);
            left.Remove(best);
            copies[best.Rack] = copies.GetValueOrDefault(best.Rack) + 1;
        }
        return chosen;
    }

    private static ulong Rank(Checksum sum, NodeId node) =>
        BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData([.. Convert.FromHexString(sum.Hex), .. node.ToArray()]));
}
