using Crux.Machines.Flock;
using Crux.Protos;

namespace Crux.Services.Operator;

/// <summary>What status and doctor say of datagrams that could not be read and came from no member. Both go by the same signs, so that the one has an answer where the other sends.</summary>
internal static class StrayDatagrams
{
    /// <summary>What to do where the sender may be no node at all.</summary>
    public const string FindSender = "Find the sender on that machine ('ss -uapn'): it may be a scanner, a health check, or a program that used the port before. "
        + "This node ignores those datagrams, and their source address may be forged; a firewall here can block them.";

    /// <summary>They are worth a word from one in this many on: a scanner that passes by is not, a wrong secret is.</summary>
    private const ulong RejectedShare = 20;

    /// <summary>And garbage from so many datagrams on: on a quiet node, what is unread while another one joins makes up that share alone.</summary>
    private const int LeastGarbage = 20;

    /// <summary>For the status; null where they are few, or of long ago.</summary>
    public static string? Warning(GetStatusReply status, Traffic ofLate, FlockStanding standing, GroupSnapshot view)
    {
        var recent = status.Unread.Where(source => source.Ago.ToTimeSpan() < Doctor.Recent && !(NetAddress.TryParse(source.Address, out var from) && (standing.HasMemberAt(from, view) || standing.IsDoctorAt(from)))).ToList();
        if (OfAnybody(ofLate, standing, view) is null)
            recent.RemoveAll(source => source.Why is nameof(RejectReason.Length));
        if (!AreMany(ofLate) || recent is not [var last, ..])
            return null;
        var count = $"{ofLate.DatagramsRejected} of the last {ofLate.DatagramsReceived} datagrams could not be read";
        if (recent.Any(source => source.Why is nameof(RejectReason.ForeignFlock)))
            return $"{count}: a nearby node uses another secret, name or bloc. See 'fulcrum check'.";
        // All other reasons mean a node of this flock, and why that is no member shows only by asking it.
        var command = last.Why is nameof(RejectReason.Length) or nameof(RejectReason.Version) ? "crux doctor" : $"crux doctor {last.Address}";
        return $"{count}, the last one from {last.Address}: {UnreadReasons.Explain(last.Why)}. See '{command}'.";
    }

    /// <summary>For the doctor, of those that no node can have sent; null where they are few, or of long ago.</summary>
    public static Finding? OfAnybody(Traffic ofLate, FlockStanding standing, GroupSnapshot view)
    {
        var sources = standing.Unread.Where(source => source.Why == RejectReason.Length && Doctor.IsRecent(source, standing) && !standing.HasMemberAt(source.From, view)).ToList();
        return AreMany(ofLate) && sources.Sum(source => source.Count) >= LeastGarbage ? Garbage(sources[0]) : null;
    }

    /// <summary>Of one whose last datagram was too short or too long.</summary>
    public static Finding Garbage(UnreadSource source) =>
        new("garbage", true, $"{source.From} sends data that is not Crux traffic: {source.Count} of its datagrams could not be read, and the last was too short or too long.", FindSender);

    private static bool AreMany(Traffic traffic) => traffic.DatagramsRejected * RejectedShare > traffic.DatagramsReceived;
}
