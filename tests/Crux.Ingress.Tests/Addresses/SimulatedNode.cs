using Crux.Ingress.Addresses;

namespace Crux.Ingress.Tests.Addresses;

/// <summary>One machine of a <see cref="SimulatedNetwork"/>: its faults, its gateway, and what its kernel has.</summary>
internal sealed class SimulatedNode(int number)
{
    public NodeId Id { get; } = new(0, (ulong)number);

    /// <summary>Null while it is off.</summary>
    public AddressMachine? Machine { get; set; }

    /// <summary>That of the table on its disk.</summary>
    public AddressRecord? Record { get; set; }

    public Queue<AddressMessage> Inbox { get; } = new();

    /// <summary>Its processes are stopped, and its kernel runs.</summary>
    public bool IsHung { get; set; }

    public bool CanHold { get; set; } = true;

    public bool IsDraining { get; set; }

    public bool HasLeader { get; set; } = true;

    /// <summary>Its part of the network. The client is in part 0.</summary>
    public int Part { get; set; }

    public bool IsDeaf { get; set; }

    public bool IsMute { get; set; }

    /// <summary>It drops the messages of other nodes, and nothing else.</summary>
    public bool HasFirewall { get; set; }

    public Instant? LeaderSeen { get; set; }

    public Instant? LastRequest { get; set; }

    /// <summary>Until then its kernel has the address.</summary>
    public Instant HasAddressUntil { get; set; }

    public Instant? ProbeEnd { get; set; }

    public bool Runs => Machine is not null && !IsHung;

    public bool Holds => Runs && Machine!.Role == AddressRole.Holding;

    public bool MeetsClient => Part == 0 && !IsDeaf && !IsMute;

    public override string ToString() =>
        $"{number}: {Machine?.Role} {new { Part, IsHung, CanHold, IsDraining, HasLeader, IsDeaf, IsMute }}";

    public bool Reaches(SimulatedNode other) => other != this && Part == other.Part && !IsMute && !other.IsDeaf;
}
