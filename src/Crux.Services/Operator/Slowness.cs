using System.Globalization;
using Crux.Machines.Flock;
using Crux.Protos;

namespace Crux.Services.Operator;

/// <summary>What to say where this node does not get the processor time that it needs. It is a member, and looks well whenever it answers.</summary>
internal static class Slowness
{
    /// <summary>So many stalls are worth a word, however short.</summary>
    public const int ManyStalls = 3;

    /// <summary>And one that is longer than this: others begin to doubt the node, and its log warns.</summary>
    public static readonly TimeSpan LongStall = TimeSpan.FromSeconds(1.5);

    /// <summary>Dropped datagrams are worth a word from one in this many on.</summary>
    private const ulong DroppedShare = 1000;

    private const string Load = "other programs ('top'), a quota of its cgroup ('systemctl show fulcrum -p CPUQuotaPerSecUSec')";

    /// <summary>Null where it has run well of late.</summary>
    public static Finding? Of(FlockStanding standing)
    {
        var (lags, stalls) = (standing.Condition.Lags, standing.Condition.Stalls);
        if (stalls.Count >= ManyStalls || stalls.Any(stall => stall.Length > LongStall))
        {
            return new("stalls", true, Describe(stalls, standing.ReadAt) + (lags ? " As a result it takes longer to detect failed members." : ""),
                $"Members may evict a node that stalls for two seconds. Look for swapping and CPU steal time ('vmstat 1': si, so, st), {Load}, "
                + "or a pause of the whole machine, such as a snapshot or a migration. This warning stays for two minutes.");
        }
        return lags
            ? new("lags", true, "This node can't keep up with its flock, and takes longer to detect failed members.",
                $"Look for what uses its CPU time: {Load}, the hypervisor ('vmstat 1': st), or a flood ('crux status' counts what it receives). The node recovers within half a minute once the load is gone.")
            : null;
    }

    /// <summary>Null where hardly a datagram was dropped of late.</summary>
    public static Finding? OfQueue(Traffic ofLate) => ofLate.DatagramsDropped * DroppedShare > ofLate.DatagramsReceived
        ? new("queue-full", true, $"{ofLate.DatagramsDropped} datagrams were dropped within two minutes because the queue was full: more arrived than this node could read.",
            $"Look for a flood ('crux status' lists the senders of unreadable datagrams), or for what uses its CPU time: {Load}.")
        : null;

    private static string Describe(IReadOnlyList<Stall> stalls, Instant now)
    {
        var (longest, ago) = (stalls.Max(stall => stall.Length).TotalSeconds, Math.Ceiling((now - stalls[^1].EndedAt).TotalSeconds));
        return stalls.Count == 1
            ? string.Create(CultureInfo.InvariantCulture, $"This node stalled for {longest:0.0} s, until {ago:0} s ago.")
            : string.Create(CultureInfo.InvariantCulture, $"This node stalled {stalls.Count} times within two minutes, for up to {longest:0.0} s, the last time {ago:0} s ago.");
    }
}
