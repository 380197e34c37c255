using Crux.Machines.Flock;

namespace Crux.Services.Operator;

/// <summary>A datagram is sealed for the addresses that its sender knows. Behind NAT, as in a container on a bridge, hellos pass and nothing else does.</summary>
internal static class AddressTranslation
{
    private const string Remedy = "Each node needs an address at which the others reach it unchanged. A container needs its host's network ('docker run --network host') or a routed address of its own.";

    /// <summary>What to say where such datagrams came of late; null where none did.</summary>
    /// <param name="wasMember">Whether somebody at an address was in the view: for a moment after a restart members speak to the boot before.</param>
    public static Finding? OfAnybody(FlockStanding standing, GroupSnapshot view, Func<NetAddress, bool> wasMember) => Among(standing.Unread, standing, view, wasMember);

    /// <summary>The same of one machine that was just asked, from whatever port: that may be changed too.</summary>
    public static Finding? Of(NetAddress asked, ProbeResult probe, FlockStanding standing, GroupSnapshot view, Func<NetAddress, bool> wasMember) => probe.NamesAnother
        ? new("nat", true, $"The node that answers at {asked} belongs to this flock, but has a different address: NAT changes it on the way.", Remedy)
        : Among(standing.Unread.Where(source => source.From.WithPort(0) == asked.WithPort(0)), standing, view, wasMember);

    private static Finding? Among(IEnumerable<UnreadSource> sources, FlockStanding standing, GroupSnapshot view, Func<NetAddress, bool> wasMember) =>
        sources.FirstOrDefault(source => source.Why == RejectReason.NotAuthentic && Doctor.IsRecent(source, standing)
            && !view.Members.Any(member => member.Address == source.From) && !standing.Inhabited.Contains(source.From) && !wasMember(source.From)) is { Count: > 0 } unread
            ? new("nat", true,
                $"Datagrams from {unread.From} are marked as this flock's, but were encrypted for other addresses: NAT changes the addresses on the way, or they are meant for a fulcrum that ran here before.",
                $"If this fulcrum has just started, check again in two minutes. {Remedy}")
            : null;
}
