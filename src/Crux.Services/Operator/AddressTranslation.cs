using Crux.Machines.Flock;

namespace Crux.Services.Operator;

/// <summary>A datagram is sealed for the addresses that its sender knows. Behind NAT, as in a container on a bridge, hellos pass and nothing else does.</summary>
internal static class AddressTranslation
{
    /// <summary>What to say where such datagrams came of late; null where none did.</summary>
    /// <param name="wasMember">Whether somebody at an address was in the view: for a moment after a restart members speak to the boot before.</param>
    /// <param name="host">Of this machine only, from whatever port, since that may be changed too; null for any.</param>
    public static Finding? Find(FlockStanding standing, GroupSnapshot view, Func<NetAddress, bool> wasMember, NetAddress? host) =>
        standing.Unread.FirstOrDefault(source => source.Why == RejectReason.NotAuthentic && Doctor.IsRecent(source, standing) && (host is not { } asked || source.From.WithPort(0) == asked.WithPort(0))
            && !view.Members.Any(member => member.Address == source.From) && !wasMember(source.From)) is { Count: > 0 } unread
            ? new("nat", true,
                $"What comes from {unread.From} is marked as this flock's, and was sealed for other addresses: NAT changes them on the way, or it is meant for a fulcrum that ran here before.",
                "Unless this one was just started: each node needs an address at which the others reach it unchanged. A container needs its host's network ('docker run --network host') or a routed address of its own.")
            : null;
}
