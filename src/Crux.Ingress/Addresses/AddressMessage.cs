namespace Crux.Ingress.Addresses;

/// <summary>What a node tells all others on the network of a shared address.</summary>
/// <param name="IsReluctant">It holds the address only while no other node can.</param>
/// <param name="HasClients">It holds the address, and has had a request just now.</param>
/// <param name="HearsOthers">Another node's message has arrived lately.</param>
internal readonly record struct AddressMessage(
    NodeId Node,
    AddressRole Role,
    bool IsReluctant,
    bool HasClients,
    bool HearsOthers
)
{
    /// <summary>Of two holders, the one with the clients stays, so that the end of a partition breaks no connection.</summary>
    public bool Outranks(AddressMessage other)
    {
        if (IsReluctant != other.IsReluctant)
            return other.IsReluctant;
        return HasClients != other.HasClients ? HasClients : Node.CompareTo(other.Node) < 0;
    }
}
