namespace Crux.Ingress.Addresses;

/// <summary>What a node does about a shared address. The numbers are part of the datagrams.</summary>
internal enum AddressRole
{
    Standby = 0,

    /// <summary>It will take the address, unless a holder or a better candidate speaks up.</summary>
    Claiming = 1,

    Holding = 2,

    /// <summary>It has just given the address up, and says so for a moment.</summary>
    Released = 3,
}
