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
            return new("stalls", true, Describe(stalls, standing.ReadAt) + (lags ? " For that it takes longer to find out who is gone." : ""),
                $"Members may evict who stands still for two seconds. Look for swapping and for time that the hypervisor takes ('vmstat 1': si, so, st), {Load}, "
                + "or what pauses the whole machine: a snapshot, a migration. This is told for two minutes.");
        }
        return lags
            ? new("lags", true, "This node can't keep up with its flock, and takes longer to find out who is gone.",
                $"Look for what takes its processor time: {Load}, the hypervisor ('vmstat 1': st), or a flood ('crux status' counts what it receives). It is back at its full pace within half a minute of that.")
            : null;
    }

    /// <summary>Null where hardly a datagram was dropped of late.</summary>
    public static Finding? OfQueue(Traffic ofLate) => ofLate.DatagramsDropped * DroppedShare > ofLate.DatagramsReceived
        ? new("queue-full", true, $"{ofLate.DatagramsDropped} datagrams found the queue full within two minutes: more came than this node could read.",
            $"Look for a flood ('crux status' names who sends what can't be read), or for what takes its processor time: {Load}.")
        : null;

    private static string Describe(IReadOnlyList<Stall> stalls, Instant now)
    {
        var (longest, ago) = (stalls.Max(stall => stall.Length).TotalSeconds, Math.Ceiling((now - stalls[^1].EndedAt).TotalSeconds));
        return stalls.Count == 1
            ? string.Create(CultureInfo.InvariantCulture, $"This node stood still for {longest:0.0} s, until {ago:0} s ago.")
            : string.Create(CultureInfo.InvariantCulture, $"This node stood still {stalls.Count} times within two minutes, for up to {longest:0.0} s, the last time {ago:0} s ago.");
    }
}
