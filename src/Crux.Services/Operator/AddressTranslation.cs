using Crux.Machines.Flock;

namespace Crux.Services.Operator;

/// <summary>A datagram is sealed for the addresses that its sender knows. Behind NAT, as in a container on a bridge, hellos pass and nothing else does.</summary>
internal static class AddressTranslation
{
    /// <summary>Longer than the doctor asks an address.</summary>
    private static readonly TimeSpan JustNow = TimeSpan.FromSeconds(3);

    /// <summary>What to say where such datagrams came of late; null where none did.</summary>
    /// <param name="wasMember">Whether somebody at an address was in the view: for a moment after a restart members speak to the boot before.</param>
    public static Finding? OfAnybody(FlockStanding standing, GroupSnapshot view, Func<NetAddress, bool> wasMember) =>
        Tell(standing.Unread.Where(source => IsSealedForOthers(source, standing)), view, wasMember);

    /// <summary>The same of one machine that was just asked, from whatever port: that may be changed too.</summary>
    public static Finding? Of(NetAddress asked, ProbeResult probe, FlockStanding standing, GroupSnapshot view, Func<NetAddress, bool> wasMember) => Tell(
        standing.Unread.Where(source => source.From.WithPort(0) == asked.WithPort(0) && (IsSealedForOthers(source, standing) || AnsweredAsAnother(source, probe, standing))), view, wasMember);

    private static bool IsSealedForOthers(UnreadSource source, FlockStanding standing) => source.Why == RejectReason.NotAuthentic && Doctor.IsRecent(source, standing);

    // An answer to a hello names its sender's address, and is not taken from elsewhere. Only the last reason of a source is kept.
    private static bool AnsweredAsAnother(UnreadSource source, ProbeResult probe, FlockStanding standing) =>
        probe.Udp == ProbeOutcome.Answer && source.Why == RejectReason.Malformed && standing.ReadAt - source.LastAt < JustNow;

    private static Finding? Tell(IEnumerable<UnreadSource> sources, GroupSnapshot view, Func<NetAddress, bool> wasMember) =>
        sources.FirstOrDefault(source => !view.Members.Any(member => member.Address == source.From) && !wasMember(source.From)) is { Count: > 0 } unread
            ? new("nat", true,
                $"What comes from {unread.From} is marked as this flock's, and was made for other addresses: NAT changes them on the way, or it is meant for a fulcrum that ran here before.",
                "Unless this one was just started: each node needs an address at which the others reach it unchanged. A container needs its host's network ('docker run --network host') or a routed address of its own.")
            : null;
}
