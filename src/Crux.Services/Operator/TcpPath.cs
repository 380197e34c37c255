using Crux.Machines.Flock.Events;
using Crux.Machines.Registry;
using Crux.Protos;

namespace Crux.Services.Operator;

/// <summary>Members need small datagrams only, and so all looks well where nothing else gets through. The registry and the rules go by TCP.</summary>
internal static class TcpPath
{
    /// <summary>A leader that has led for less than this may not have been reached yet.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    /// <summary>What to say of an alive member that takes no TCP connection; null where it does.</summary>
    public static Finding? OfMember(Member member, ProbeResult probe) => probe.Tcp == ProbeOutcome.Answer
        ? null
        : new("no-tcp", true, $"{member.Address} is {member.Name}, an alive member, and {Refusal(probe)}. While it leads, this node has no registry.", Remedy(member, probe));

    /// <summary>The elected leader, where it is alive and this node does not have its steward, be it its own; null otherwise.</summary>
    /// <param name="leaderFor">How long it has led, as far as this node saw.</param>
    public static Member? LeaderOutOfReach(GroupSnapshot view, StewardState steward, TimeSpan leaderFor) =>
        steward == StewardState.Absent && leaderFor >= Grace && view is { Grade: LeaderGrade.Fenced, Leader: { } id } && view.Find(id) is { Status: MemberStatus.Alive } leader
            ? leader
            : null;

    /// <summary>Why that is, by what the leader's port answered.</summary>
    public static Finding OfSteward(Member leader, ProbeResult probe)
    {
        const string Meanwhile = "Meanwhile look-ups come from this node's cache, and other nodes don't find its services.";
        return probe.Tcp == ProbeOutcome.Answer
            ? new("no-steward", true, $"{leader.Name} leads and accepts TCP connections, but its registry does not serve this node. {Meanwhile}",
                $"'journalctl -u fulcrum' here tells why. If calls time out, the path may drop large packets: if 'ping -s 9000 {leader.Address.ToIPAddress()}' gets no answer and a plain ping does, "
                + "give machines and switches one MTU.")
            : new("no-steward", true, $"{leader.Name} leads, and {Refusal(probe)}. {Meanwhile}", Remedy(leader, probe));
    }

    /// <summary>The same where this node leads: its reeve goes to its steward by TCP like any other.</summary>
    public static Finding OfOwnSteward(Member self) => new("no-steward", true, "This node leads, but can't reach its own registry.",
        $"Allow TCP port {self.Address.Port} into this machine, also from itself: 'nft list ruleset' shows what blocks it. If nothing does, check that the node gets CPU time.");

    /// <summary>Either of those, with a word more while so many members may still stand in line at a new leader: that looks like a firewall, or a wrong MTU.</summary>
    public static Finding OrInLine(Finding finding, int members, TimeSpan leaderFor) => new StewardOptions().LongestRebuildTime(members) - leaderFor is { Ticks: > 0 } left
        ? finding with { Remedy = $"If the leader is new, its {members} members may still be waiting to connect: give it up to {Math.Ceiling(left.TotalSeconds)} s. {finding.Remedy}" }
        : finding;

    /// <summary>What to say where this node has given up the lead of late; null where it hasn't.</summary>
    public static Finding? OfSteppedDown(FlockStanding standing, NodeFacts node) => standing.Election is { } election && standing.ReadAt < election.ReluctantUntil
        ? new("stepped-down", true, new SteppedDown(node.Address.Port).Text,
            $"'crux doctor {node.Name}' on another member tells whether that is still so. Allow TCP port {node.Address.Port} into this machine and out of the others; 'nft list ruleset' on each shows what blocks it. "
            + "CPU starvation has the same symptoms. This warning stays for twenty minutes.")
        : null;

    /// <summary>What to do about a firewall that rejects.</summary>
    public static string OpenFirewall(ushort port) =>
        $"Allow UDP and TCP port {port} there. With firewalld: 'firewall-cmd --permanent --add-port={port}/udp --add-port={port}/tcp', then 'firewall-cmd --reload'.";

    // Nobody is evicted whom others hear: the way between two members may be dead for good.
    private static string Refusal(ProbeResult probe) => probe.Udp == ProbeOutcome.Answer ? "accepts no TCP connection from here" : "answers this node neither by UDP nor by TCP";

    private static string Remedy(Member member, ProbeResult probe) => probe.Udp switch
    {
        ProbeOutcome.Answer => $"Unless it is just starting: allow TCP port {member.Address.Port} out of this machine and into {member.Name}; 'nft list ruleset' on each shows what blocks it.",
        ProbeOutcome.Rejected => $"A firewall rejects it. {OpenFirewall(member.Address.Port)}",
        ProbeOutcome.NoWay => $"This machine has no route to it. Unless {member.Name} was just switched off: see 'ip route get {member.Address.ToIPAddress()}', and compare the netmasks of both ('ip address').",
        _ => $"If it has just stopped, it leaves the view within seconds. Otherwise check routes and firewalls between this machine and {member.Name}: UDP and TCP port {member.Address.Port} must pass both ways.",
    };
}
