using System.Globalization;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Keys;

namespace Crux.Services.Operator;

/// <summary>Why is a node alone, or missing? Reads the signs; asks nobody.</summary>
internal static class Doctor
{
    /// <summary>Signs older than this are of another day.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);

    private const string CompareFiles = "Compare the fingerprint of the flock file there with the one here: 'fulcrum check' prints it. After a 'crux secret replace' only the new file is valid, "
        + "though members keep the old one. Copy the valid file, with mode 0600, to the machine that can't join (possibly this one), and restart its fulcrum. "
        + "If it has that file already, compare --flock and --bloc.";

    private const string Renaming = "Change it in the flock that you want to dissolve: its nodes lose their seal, rules and revocations.";

    /// <summary>What the local node's own state tells.</summary>
    /// <param name="lastToLeave">The last member to leave the view that is not back; null where none is known.</param>
    public static IEnumerable<Finding> OfSelf(GroupSnapshot view, FlockStanding standing, KeyReport keys, NodeFacts node, Member? lastToLeave, long datagramsReceived)
    {
        foreach (var cause in Exclusion.Of(standing, keys, node))
            yield return cause;
        if (standing.Aside is not null)
            yield break;
        if (OfRelease(standing) is { } released)
            yield return released;
        foreach (var problem in standing.NotWritten)
            yield return new("not-written", true, problem, "Free space on that disk ('df'), or fix the reported error ('dmesg'). This node keeps retrying; until it succeeds, it can't take new keys or vote.");
        foreach (var disowned in FormerOperator.Of(standing.Disowned))
            yield return disowned;
        // Who is kept out sees nobody vote, and that says nothing of the voters.
        var isKeptOut = Exclusion.Why(standing, keys, node) is not null;
        if (!isKeptOut && VoterShortage.Of(standing) is { } shortage)
            yield return shortage;
        if (TcpPath.OfSteppedDown(standing, node) is { } steppedDown)
            yield return steppedDown;
        if (keys.Pending is [var first, .. var others])
        {
            yield return new("approval-pending", true, $"{first.Name} at {first.Address}{(others.IsEmpty ? " has" : $" and {others.Length} more have")} asked to be let in.",
                "'crux node list', then 'crux node approve NODE --operator-key FILE', or 'crux node deny'.");
        }
        foreach (var clone in standing.RecentClones)
            yield return new("cloned-identity", true, clone.Text, "On the copy: 'systemctl stop fulcrum', 'crux node new-identity', 'systemctl start fulcrum'. This warning stays for an hour, even if the copy is switched off.");
        // One that was sealed meanwhile is known twice.
        foreach (var foreign in standing.ForeignersIn(view).Select(foreigner => Foreign(foreigner.At, foreigner, node, standing)).Distinct())
            yield return foreign;
        if (standing.Unread.Where(source => IsRecent(source, standing) && SpeaksOtherSecret(source) && !standing.IsDoctorAt(source.From) && !standing.HasMemberAt(source.From, view)).ToList() is { Count: > 0 } unread)
        {
            yield return new("wrong-secret", true,
                $"{Addresses(unread.Count)} sent datagrams that this node can't read and that match no flock with its secret, most recently {unread[0].From}.",
                CompareFiles);
        }
        if (standing.Unread.FirstOrDefault(source => IsRecent(source, standing) && source.Why == RejectReason.Version) is { Count: > 0 } other)
            yield return OtherVersion(other.From);
        if (standing.Ranges is [] or [{ Count: 1 }] && standing.Contacts.Count == 0)
            yield return new("no-range", true, "This node has no addresses to search for peers, so it meets only nodes that find it.", "Give fulcrum a --range or a --contact.");
        if (isKeptOut)
            yield break;
        var silent = view.Members.Where(member => member.Status == MemberStatus.Unreachable).Select(member => member.Name).ToList();
        if (silent.Count + view.UnnamedUnreachable - 1 is >= 0 and var more)
        {
            yield return new("unreachable", true, $"{silent.FirstOrDefault("A member whose name is unknown here")}{(more == 0 ? " is" : $" and {more} more members are")} unreachable: the network is partitioned, or many nodes stopped at once.",
                $"'crux members' lists those whose names are known, and 'crux doctor {silent.FirstOrDefault("NODE")}' probes that node. If they are permanently lost: 'crux flock accept-loss'.");
            yield break;
        }
        if (VoterShortage.OfDeadVoters(standing) is { } dead)
            yield return dead;
        if (view.Size > 1)
        {
            yield return new("members", false, $"{view.Size} members are in the view.", "");
            yield break;
        }
        foreach (var network in standing.OtherNetworks.Where(network => network.IsWanted || lastToLeave is null))
            yield return network.Explain(node.Address, network.IsWanted);
        if (lastToLeave is not null)
        {
            yield return new("alone", true, $"This node has lost all its peers: the last to leave its view was {lastToLeave.Name} at {lastToLeave.Address}.",
                $"Unless the others were stopped, this machine is cut off: check its cable, its switch port and its firewall. 'crux doctor {lastToLeave.Name}' probes that node.");
            yield break;
        }
        yield return new("alone", true,
            $"This node is alone. It searches for peers on port {standing.Port} in {Places(standing)}, and received {datagramsReceived.ToString(CultureInfo.InvariantCulture)} datagrams.",
            datagramsReceived == 0
                ? "Nothing was received: a firewall drops UDP, or no other node runs in these ranges. Probe a node that should be there with 'crux doctor ADDRESS'."
                : "Probe a node that should be there with 'crux doctor ADDRESS'.");
    }

    /// <summary>What to say where the disk holds up new keys of this node's processes; null without such a problem.</summary>
    public static Finding? OfUnturnedKeys(string? problem) => problem is null ? null
        : new("not-written", true, problem, "Free space on that disk ('df'), or fix the reported error; the node retries within a minute. Until then a service whose keys were revoked stays blocked.");

    private static Finding? OfRelease(FlockStanding standing) => standing.Sealing.AbsorbedInto == 0 ? null
        : new("released", true, $"This flock is waiting to be absorbed into {standing.Sealing.AbsorbedInto}. Until then it admits no new node and accepts no trust order.",
            "'crux doctor ADDRESS' with an address of that flock connects the two. 'crux flock seal --expect N' cancels the order. "
            + "If the other members have since moved to another flock, this node needs an empty state directory.");

    /// <summary>The node that was at an address when it was last in view, where it was shut out and nobody else is there now; null otherwise.</summary>
    public static ShutOutNode? WhoWasShutOut(NetAddress address, GroupSnapshot view, KeyReport keys, Func<NodeId, (string Name, NetAddress Address)?> lastHeardOf) =>
        view.Members.Any(member => member.Address == address) ? null : keys.ShutOut.FirstOrDefault(it => lastHeardOf(it.Id)?.Address == address);

    /// <summary>What is with one address: first the surest sign.</summary>
    /// <param name="lastHeardOf">A node's name and address, as it was when it was last in view or asked to be let in.</param>
    /// <param name="missing">The member that was at the address and is in the view no more; null where none is known.</param>
    /// <param name="translated">What <see cref="AddressTranslation"/> says of its machine.</param>
    /// <param name="datagramsReceived">At this node's own port, since it started; the probe hears at another.</param>
    public static Finding OfAddress(
        NetAddress address, ProbeResult probe, GroupSnapshot view, FlockStanding standing, KeyReport keys, NodeFacts node, Func<NodeId, (string Name, NetAddress Address)?> lastHeardOf,
        Member? missing, Finding? translated, long datagramsReceived)
    {
        if (address == node.Address)
            return new("self", false, $"{address} is this node itself.", "");
        // A machine that was set up anew has asked under two ids; and no approval lets one in that has stopped since.
        if (probe.Udp is not (ProbeOutcome.Refused or ProbeOutcome.NoWay) && keys.Pending.Where(pending => pending.Address == address).MaxBy(pending => pending.AskedAt) is { } waiting)
            return new("approval-pending", true, $"{address} is {waiting.Name}, which asked to be let in and waits for the operator.", $"'crux node approve {waiting.Id} --operator-key FILE', or 'crux node deny'.");
        // Where the machine of an unreachable member answers and its flock does not, the network is not to blame.
        var isMute = probe.Udp != ProbeOutcome.Answer && probe.Tcp is ProbeOutcome.Answer or ProbeOutcome.Refused;
        if (view.Members.FirstOrDefault(member => member.Address == address && (member.Status == MemberStatus.Alive || !isMute)) is { } member)
        {
            return member.Status == MemberStatus.Alive
                ? TcpPath.OfMember(member, probe) ?? new("member", false, $"{address} is {member.Name}, an alive member.", "")
                : new("unreachable", true, $"{address} is {member.Name}, a member that stopped answering together with many others: the network is partitioned.", "Repair the network, or remove those members with 'crux flock accept-loss'.");
        }
        var outsider = OfOutsider(address, probe, view, standing, node, missing, translated, datagramsReceived);
        if (WhoWasShutOut(address, view, keys, lastHeardOf) is not { } shutOut)
            return outsider;
        // These are how one looks that is shut out and runs on.
        var ofSuccessor = outsider.Code is "joining" or "returning" or "not-taken" ? "" : $" About the node that is there now: {outsider.What} {outsider.Remedy}";
        return new("shut-out", true,
            $"{address} was {lastHeardOf(shutOut.Id)!.Value.Name}, which the operator has {(shutOut.IsRevoked ? "revoked" : "shut out")} by order {Number(shutOut)}.",
            $"If that was a mistake: 'crux node approve {shutOut.Id} --operator-key FILE'. A reinstalled machine at that address joins under a new id.{ofSuccessor}");
    }

    private static Finding OfOutsider(NetAddress address, ProbeResult probe, GroupSnapshot view, FlockStanding standing, NodeFacts node, Member? missing, Finding? translated, long datagramsReceived)
    {
        // One that got an identity of its own since then answers, or is a member.
        if (probe.Udp == ProbeOutcome.Silence && standing.Clones.Any(seen => seen.Copy.Aside == address && !(StrangeAt(address, standing) > seen.At)))
            return new("cloned-identity", true, $"{address} was a copy of another machine of this flock when it was last heard. It was excluded because it had the same identity.", "There: 'systemctl stop fulcrum', 'crux node new-identity', 'systemctl start fulcrum'.");
        if (probe.Udp is ProbeOutcome.Silence or ProbeOutcome.NoWay && missing is null && standing.OtherNetworks.FirstOrDefault(network => network.Range.Contains(address)) is { } other)
            return other.Explain(node.Address, isTrouble: true);
        return probe.Udp switch
        {
            ProbeOutcome.Foreign => Foreign(address, probe.Stranger!, node, standing),
            not (ProbeOutcome.Unreadable or ProbeOutcome.Forbidden) when translated is not null => translated,
            ProbeOutcome.Answer => Reached(address, standing, missing, datagramsReceived),
            ProbeOutcome.Forbidden => new("own-firewall", true, $"This machine's own firewall blocks outgoing UDP to {address}.", $"Allow UDP and TCP port {address.Port} in both directions: 'nft list ruleset' shows what blocks it."),
            ProbeOutcome.Refused => new("not-running", true, $"{address.ToIPAddress()} is up, and nothing listens on UDP port {address.Port} there.", "Start fulcrum there ('systemctl status fulcrum'), or give both the same --port. If it runs, a firewall there rejects that port."),
            ProbeOutcome.Rejected => new("firewall", true, $"A firewall at {address.ToIPAddress()}, or on the way there, rejects UDP port {address.Port}.", TcpPath.OpenFirewall(address.Port)),
            ProbeOutcome.NoWay => new("no-machine", true, $"There is no machine at {address.ToIPAddress()}, or no route to it.", "Check the address, the power and the cable there, and the route here: 'ip neigh' and 'ip route get ADDRESS'."),
            _ => Silent(address, probe, view, standing, node),
        };
    }

    private static Finding Silent(NetAddress address, ProbeResult probe, GroupSnapshot view, FlockStanding standing, NodeFacts node)
    {
        var host = address.WithPort(0);
        // The last met stands last.
        if (StrangeAt(address, standing) is null && standing.ForeignersIn(view).LastOrDefault(foreigner => foreigner.At == address) is { } named)
            return Foreign(address, named, node, standing);
        // What was meant for this node's boot before says nothing of why its sender is silent now.
        var signs = standing.Unread.Where(source => IsRecent(source, standing) && source.Why != RejectReason.NotAuthentic).ToList();
        var unread = signs.Find(source => source.From == address);
        if (unread.Count > 0 && unread.Why == RejectReason.Version)
            return OtherVersion(address);
        if (unread.Count > 0 && unread.Why == RejectReason.Length)
            return StrayDatagrams.Garbage(unread);
        if (unread.IsNamed)
        {
            return new("foreign-flock", true, $"{address} seems to belong to a foreign flock with the same secret, but does not report its flock's name.",
                "Compare 'crux flock show' there and here.");
        }
        if (unread.Count > 0 && !SpeaksOtherSecret(unread) && probe.Udp != ProbeOutcome.Unreadable)
        {
            return standing.ForeignersIn(view).LastOrDefault(foreigner => foreigner.Uuid != 0 && $"{foreigner.Bloc}/{foreigner.Flock}" == node.FlockId) is { } other
                ? Foreign(address, other, node, standing)
                : new("not-taken", true, $"{address} has this flock's secret, but this node rejects its messages: {UnreadReasons.Explain(unread.Why)}. It was shut out, or belongs to another sealed flock.",
                    "'crux doctor' on that machine says which; 'crux node list' and 'crux flock show' here.");
        }
        if (unread.Count > 0 || probe.Udp == ProbeOutcome.Unreadable)
        {
            return new("wrong-secret", true,
                $"A flock node is at {address} and has another secret: {unread.Count} of its datagrams could not be read here, and it reads none of ours.",
                CompareFiles);
        }
        if (signs.Find(source => source.From.WithPort(0) == host && source.Why is not (RejectReason.Length or RejectReason.Version)) is { Count: > 0 } otherPort)
            return new("wrong-port", true, $"A node at that address sends from port {otherPort.From.Port}, not {address.Port}.", $"Give both the same --port: this node uses {node.Address.Port}.");
        return probe.Tcp switch
        {
            ProbeOutcome.Answer => new("firewall", true,
                $"{address} accepts TCP connections but does not answer by UDP: a firewall drops UDP, fulcrum hangs there, or that node has another secret and does not find this one.",
                $"If 'crux status' there gets no answer, restart fulcrum. Else allow UDP port {address.Port} both ways on both machines ('nft list ruleset'); then compare the flock files' fingerprints with 'fulcrum check'."),
            ProbeOutcome.Refused => new("firewall", true,
                $"{address.ToIPAddress()} is up, nothing listens on its TCP port {address.Port}, and UDP gets no reply: fulcrum is down there, and a firewall drops UDP.",
                $"Start fulcrum there, and allow UDP and TCP port {address.Port}."),
            ProbeOutcome.NoWay => new("no-machine", true, $"There is no machine at {address.ToIPAddress()}, or no route to it.", "Check the address, the power and the cable there, and the route here: 'ip neigh' and 'ip route get ADDRESS'."),
            _ => new("silent", true,
                $"Nothing comes back from {address}, by UDP or TCP: the machine is off, or a firewall drops everything.",
                $"Ping it; allow UDP and TCP port {address.Port} both ways on both machines."),
        };
    }

    private static Finding Reached(NetAddress address, FlockStanding standing, Member? missing, long datagramsReceived)
    {
        var isLookedAt = standing.Contacts.Contains(address);
        var isInRange = isLookedAt || standing.Ranges.Any(range => range.Contains(address));
        if (address.Port != standing.Port && !isLookedAt)
            return new("wrong-port", true, $"{address} belongs to this flock, but this node does not search on port {address.Port}.", $"Give both the same --port: this node searches on {standing.Port}. This probe lets them join, but only this time.");
        if (isInRange && datagramsReceived == 0)
        {
            return new("own-firewall", true, $"{address} belongs to this flock and answers, but nothing has arrived on UDP port {standing.Port} here: this machine's own firewall drops it.",
                $"Allow UDP and TCP port {standing.Port} in: 'nft list ruleset' shows what blocks it.");
        }
        // Who was cut off has evicted the others, and they are well.
        if (standing.Evicted is { } itself)
            return new("evicted", true, $"{address} belongs to this flock and answers. {itself}", "See 'crux doctor' without an address.");
        if (OfRelease(standing) is { } released)
            return released with { What = $"{address} answers. {released.What}", Remedy = "If it belongs to that flock, the two are now in contact. Otherwise 'crux flock seal --expect N' cancels the order." };
        if (missing is not null)
        {
            return new("returning", true, $"{address} was {missing.Name}, which left the view. It answers again, but is not a member yet.",
                "Wait: an evicted node must show that it can send and receive before it rejoins. That takes seconds after one eviction, 30 s after a second within ten minutes, and 4 minutes at most. "
                + "If it takes longer, its datagrams may not reach this port: run 'crux doctor ADDRESS' there with this node's address.");
        }
        return isInRange
            ? new("joining", true, $"{address} belongs to this flock, answers, and is not a member yet.", "It should join in a moment. If not, it was recently evicted, needs approval, or was denied: 'crux doctor' there says which. See 'crux node list', then 'crux node approve NODE'.")
            : new("out-of-range", true, $"{address} belongs to this flock but is outside the ranges that this node searches ({Places(standing)}).", "Start fulcrum with it as a --contact, or all nodes with a --range that includes it. This probe lets them join, but only this time. If they don't, 'crux doctor' there says whether it is refused.");
    }

    private static Finding Foreign(NetAddress address, Machines.Flock.Authority.ForeignSighting stranger, NodeFacts node, FlockStanding standing)
    {
        var own = node.FlockId.Split('/', 2);
        if (stranger.Bloc != own[0])
            return new("wrong-bloc", true, $"{address} is in bloc '{stranger.Bloc}', and this node in '{own[0]}'; the secret is the same.", $"If they belong together, start both with the same --bloc. {Renaming}");
        if (stranger.Flock != own[^1])
            return new("wrong-name", true, $"{address} is in flock '{stranger.Flock}', and this node in '{own[^1]}'; secret and bloc are the same.", $"If they belong together, start both with the same --flock. {Renaming}");
        if (standing.Sealing is { Uuid: var uuid, AbsorbedInto: var target } && uuid == 0 && target != 0)
        {
            return new("foreign-flock", true, $"{address} belongs to the sealed flock {stranger.Uuid}. This node is still waiting to be absorbed into {target}.",
                "If that flock has replaced its secret ('crux key show' there and here), restart fulcrum here with its new flock file. 'crux flock seal' cancels the order.");
        }
        return new("foreign-flock", true,
            $"{address} belongs to the sealed flock {stranger.Uuid}, and this node to {standing.Sealing.Uuid}; secret, bloc and name are the same.",
            "Separate their networks, or merge them: run 'crux flock absorb' on a node of the flock that you want to dissolve. This warning stays for ten minutes after their last contact, or for hours in a wide range.");
    }

    private static Finding OtherVersion(NetAddress address) => new("other-version", true, $"{address} speaks another version of the protocol, or another protocol.",
        $"Compare 'fulcrum --version' on both machines. If no fulcrum runs there: {StrayDatagrams.FindSender}");

    /// <summary>Whether something came from there within <see cref="Recent"/>.</summary>
    public static bool IsRecent(UnreadSource source, FlockStanding standing) => source.Count > 0 && standing.ReadAt - source.LastAt < Recent;

    // When it last spoke with another secret, or in another version: whatever it was known as before, it has been restarted since.
    private static Instant? StrangeAt(NetAddress address, FlockStanding standing) =>
        standing.Unread.FirstOrDefault(it => it.From == address) is var source && IsRecent(source, standing) && (SpeaksOtherSecret(source) || source.Why == RejectReason.Version) ? source.LastAt : null;

    private static bool SpeaksOtherSecret(UnreadSource source) => source is { Why: RejectReason.ForeignFlock, IsNamed: false };

    private static string Places(FlockStanding standing) =>
        string.Join(", ", standing.Ranges) + (standing.Contacts.Count == 0 ? "" : $" and at {string.Join(", ", standing.Contacts)}");

    private static string Number(ShutOutNode node) => node.Sequence.ToString(CultureInfo.InvariantCulture);

    private static string Addresses(int count) => count == 1 ? "One address" : $"{count} addresses";
}
