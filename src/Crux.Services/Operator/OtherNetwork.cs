namespace Crux.Services.Operator;

/// <summary>The IPv4 network of an interface other than the one that has this node's address.</summary>
/// <param name="Interface">The interface's name.</param>
/// <param name="Address">This machine's address there.</param>
/// <param name="Range">The network.</param>
/// <param name="IsWanted">Whether a contact or a range of this node lies in it.</param>
/// <param name="IsAvoided">Whether the node never sends there first. An ARP request from a foreign address can break this machine's other traffic there.</param>
public sealed record OtherNetwork(
    string Interface,
    NetAddress Address,
    AddressRange Range,
    bool IsWanted,
    bool IsAvoided
)
{
    /// <summary>Whether one of <paramref name="networks"/> forbids the first datagram to an address.</summary>
    public static bool Forbid(IReadOnlyList<OtherNetwork> networks, NetAddress to)
    {
        // Called for every probe of the address sweep, so it allocates nothing.
        for (var i = 0; i < networks.Count; i++)
        {
            if (networks[i].IsAvoided && networks[i].Range.Contains(to))
                return true;
        }
        return false;
    }

    internal Finding Explain(NetAddress own, bool isTrouble) =>
        new(
            "wrong-interface",
            isTrouble,
            $"This node uses {own.ToIPAddress()}, but this machine reaches {Range} through {Interface}, where its address is {Address.ToIPAddress()}.",
            $"If the flock is in that network, start fulcrum with --address {Address.ToIPAddress()}, or with no --address and a --contact there."
        );
}
