using Crux.Protos;

namespace Crux.Services.Operator;

/// <summary>Members need small datagrams only, and so all looks well where nothing else gets through. The registry and the rules go by TCP.</summary>
internal static class TcpPath
{
    /// <summary>A leader that has led for less than this may not have been reached yet.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>What to say of a member that answers by UDP and not by TCP; null of any other.</summary>
    public static Finding? OfMember(Member member, ProbeResult probe) => probe is { Udp: ProbeOutcome.Answer, Tcp: not ProbeOutcome.Answer }
        ? new("no-tcp", true, $"{member.Address} is {member.Name}, an alive member, and takes no TCP connection from here. While it leads, this node has no steward.",
            $"Unless it is just starting: {Allow(member)}")
        : null;

    /// <summary>The elected leader, where that is another node which is alive, and whose steward this one does not have; null otherwise.</summary>
    /// <param name="leaderFor">How long it has led, as far as this node saw.</param>
    public static Member? LeaderOutOfReach(GroupSnapshot view, StewardState steward, TimeSpan leaderFor) =>
        steward == StewardState.Absent && leaderFor >= Grace && view is { Grade: LeaderGrade.Fenced, Leader: { } id } && id != view.Self && view.Find(id) is { Status: MemberStatus.Alive } leader
            ? leader
            : null;

    /// <summary>Why that is, by what the leader's port answered.</summary>
    public static Finding OfSteward(Member leader, ProbeResult probe)
    {
        const string Meanwhile = "Meanwhile look-ups come from this node's cache, and other nodes don't find its services.";
        return probe.Tcp == ProbeOutcome.Answer
            ? new("no-steward", true, $"{leader.Name} leads and takes TCP connections, but this node is not served by its steward. {Meanwhile}",
                $"'journalctl -u fulcrum' here tells why. If calls time out, the way may swallow large packets: where 'ping -s 9000 {leader.Address.ToIPAddress()}' gets no answer and a plain ping does, "
                + "give machines and switches one MTU.")
            : new("no-steward", true, $"{leader.Name} leads, and takes no TCP connection from here. {Meanwhile}", $"Unless it has just stopped, and another is elected in seconds: {Allow(leader)}");
    }

    private static string Allow(Member member) => $"allow TCP port {member.Address.Port} out of this machine and into {member.Name}; 'nft list ruleset' on each shows what forbids it.";
}
