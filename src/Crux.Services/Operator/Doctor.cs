using System.Globalization;
using Crux.Machines.Flock;
using Crux.Machines.Flock.Keys;

namespace Crux.Services.Operator;

/// <summary>Why is a node alone, or missing? Reads the signs; asks nobody.</summary>
internal static class Doctor
{
    /// <summary>Signs older than this are of another day.</summary>
    public static readonly TimeSpan Recent = TimeSpan.FromMinutes(2);

    private const string CompareFiles = "Compare the fingerprint of the flock file there with the one here: 'fulcrum check' prints it. After a 'crux secret replace' only the file made then is right, "
        + "though members keep the old one. Give the right one, mode 0600, to the machine that is left out, which may be this one, and restart its fulcrum. "
        + "If it has that file already, compare --flock and --bloc.";

    private const string Renaming = "Change it on the side that is to end: that leaves its seal, its rules and its revocations behind.";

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
            yield return new("not-written", true, problem, "Make room on that disk ('df'), or mend what is named ('dmesg'); this node keeps at it. Until then this node can't take new keys or vote.");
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
            yield return new("cloned-identity", true, clone.Text, "On the copy: 'systemctl stop fulcrum', 'crux node new-identity', 'systemctl start fulcrum'. This is told for an hour, be it switched off or not.");
        // One that was sealed meanwhile is known twice.
        foreach (var foreign in standing.ForeignersIn(view).Select(foreigner => Foreign(foreigner.At, foreigner, node, standing)).Distinct())
            yield return foreign;
        if (standing.Unread.Where(source => IsRecent(source, standing) && SpeaksOtherSecret(source) && !standing.IsDoctorAt(source.From) && !standing.HasMemberAt(source.From, view)).ToList() is { Count: > 0 } unread)
        {
            yield return new("wrong-secret", true,
                $"{Addresses(unread.Count)} sent datagrams that this node can't read and that name no flock of its secret, the last one {unread[0].From}.",
                CompareFiles);
        }
        if (standing.Unread.FirstOrDefault(source => IsRecent(source, standing) && source.Why == RejectReason.Version) is { Count: > 0 } other)
            yield return OtherVersion(other.From);
        if (standing.Ranges is [] or [{ Count: 1 }] && standing.Contacts.Count == 0)
            yield return new("no-range", true, "This node looks nowhere for others; it only hears those that find it.", "Give fulcrum a --range or a --contact.");
        if (isKeptOut)
            yield break;
        var silent = view.Members.Where(member => member.Status == MemberStatus.Unreachable).Select(member => member.Name).ToList();
        if (silent.Count + view.UnnamedUnreachable - 1 is >= 0 and var more)
        {
            yield return new("unreachable", true, $"{silent.FirstOrDefault("One without a name here")}{(more == 0 ? " is" : $" and {more} more members are")} unreachable: a partition, or many have stopped at once.",
                $"'crux members' lists those whose names are known, and 'crux doctor {silent.FirstOrDefault("NODE")}' asks there. If they are lost for good: 'crux flock accept-loss'.");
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
            yield return new("alone", true, $"This node is alone, and was not before: the last to leave its view was {lastToLeave.Name} at {lastToLeave.Address}.",
                $"Unless the others were stopped, this machine is cut off: look at its cable, its switch port and its firewall. 'crux doctor {lastToLeave.Name}' asks there.");
            yield break;
        }
        yield return new("alone", true,
            $"This node is alone. It looks at port {standing.Port} in {Places(standing)}, and received {datagramsReceived.ToString(CultureInfo.InvariantCulture)} datagrams.",
            datagramsReceived == 0
                ? "Nothing at all came in: ask for one that should be there with 'crux doctor ADDRESS'; else a firewall here or there drops UDP, or nobody else runs in these ranges."
                : "Ask for one that should be there with 'crux doctor ADDRESS'.");
    }

    /// <summary>What to say where the disk holds up new keys of this node's processes; null without such a problem.</summary>
    public static Finding? OfUnturnedKeys(string? problem) => problem is null ? null
        : new("not-written", true, problem, "Make room on that disk ('df'), or mend what is named; it is tried again within a minute. Until then a service whose keys were revoked stays shut out.");

    private static Finding? OfRelease(FlockStanding standing) => standing.Sealing.AbsorbedInto == 0 ? null
        : new("released", true, $"This flock is to go into {standing.Sealing.AbsorbedInto}. Until it has, it takes in no new node, and no order about whom to trust.",
            "'crux doctor ADDRESS' with an address of that flock makes them meet. 'crux flock seal --expect N' takes the order back. "
            + "A node whose companions have gone elsewhere since needs an empty state directory.");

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
                : new("unreachable", true, $"{address} is {member.Name}, a member that has been silent with many others: a partition.", "Mend the network between them, or give them up with 'crux flock accept-loss'.");
        }
        var outsider = OfOutsider(address, probe, view, standing, node, missing, translated, datagramsReceived);
        if (WhoWasShutOut(address, view, keys, lastHeardOf) is not { } shutOut)
            return outsider;
        // These are how one looks that is shut out and runs on.
        var ofSuccessor = outsider.Code is "joining" or "returning" or "not-taken" ? "" : $" For that one: {outsider.What} {outsider.Remedy}";
        return new("shut-out", true,
            $"{address} was {lastHeardOf(shutOut.Id)!.Value.Name}, which the operator has {(shutOut.IsRevoked ? "revoked" : "shut out")} by order {Number(shutOut)}.",
            $"If that was a mistake: 'crux node approve {shutOut.Id} --operator-key FILE'. A machine that was set up anew there joins under another id.{ofSuccessor}");
    }

    private static Finding OfOutsider(NetAddress address, ProbeResult probe, GroupSnapshot view, FlockStanding standing, NodeFacts node, Member? missing, Finding? translated, long datagramsReceived)
    {
        // One that got an identity of its own since then answers, or is a member.
        if (probe.Udp == ProbeOutcome.Silence && standing.Clones.Any(seen => seen.Copy.Aside == address && !(StrangeAt(address, standing) > seen.At)))
            return new("cloned-identity", true, $"{address} was a copy of another machine of this flock, with its identity, when it was last heard, and was put aside.", "There: 'systemctl stop fulcrum', 'crux node new-identity', 'systemctl start fulcrum'.");
        if (probe.Udp is ProbeOutcome.Silence or ProbeOutcome.NoWay && missing is null && standing.OtherNetworks.FirstOrDefault(network => network.Range.Contains(address)) is { } other)
            return other.Explain(node.Address, isTrouble: true);
        return probe.Udp switch
        {
            ProbeOutcome.Foreign => Foreign(address, probe.Stranger!, node, standing),
            not (ProbeOutcome.Unreadable or ProbeOutcome.Forbidden) when translated is not null => translated,
            ProbeOutcome.Answer => Reached(address, standing, missing, datagramsReceived),
            ProbeOutcome.Forbidden => new("own-firewall", true, $"This machine's own firewall lets no UDP out to {address}.", $"Allow UDP and TCP port {address.Port} out and in: 'nft list ruleset' shows what forbids it."),
            ProbeOutcome.Refused => new("not-running", true, $"{address.ToIPAddress()} is up, and nothing listens on UDP port {address.Port} there.", "Start fulcrum there ('systemctl status fulcrum'), or give both the same --port. If it runs, a firewall there rejects that port."),
            ProbeOutcome.Rejected => new("firewall", true, $"A firewall at {address.ToIPAddress()}, or on the way there, rejects UDP port {address.Port}.", TcpPath.OpenFirewall(address.Port)),
            ProbeOutcome.NoWay => new("no-machine", true, $"There is no machine at {address.ToIPAddress()}, or no way to it.", "Check the address, the power and the cable there, and the route here: 'ip neigh' and 'ip route get ADDRESS'."),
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
            return new("foreign-flock", true, $"{address} sends as a node of a foreign flock of this secret does, and does not answer the question for its name.",
                "'crux flock show' there and here tells the two apart.");
        }
        if (unread.Count > 0 && !SpeaksOtherSecret(unread) && probe.Udp != ProbeOutcome.Unreadable)
        {
            return standing.ForeignersIn(view).LastOrDefault(foreigner => foreigner.Uuid != 0 && $"{foreigner.Bloc}/{foreigner.Flock}" == node.FlockId) is { } other
                ? Foreign(address, other, node, standing)
                : new("not-taken", true, $"{address} has this flock's secret, and what it says is not taken here: {UnreadReasons.Explain(unread.Why)}. It was shut out, or belongs to another sealed flock.",
                    "'crux doctor' on that machine says which; 'crux node list' and 'crux flock show' here.");
        }
        if (unread.Count > 0 || probe.Udp == ProbeOutcome.Unreadable)
        {
            return new("wrong-secret", true,
                $"A flock node is at {address} and has another secret: {unread.Count} of its datagrams could not be read here, and it reads none of ours.",
                CompareFiles);
        }
        if (signs.Find(source => source.From.WithPort(0) == host && source.Why is not (RejectReason.Length or RejectReason.Version)) is { Count: > 0 } otherPort)
            return new("wrong-port", true, $"A node at that address speaks from port {otherPort.From.Port}, not {address.Port}.", $"Give both the same --port: this node uses {node.Address.Port}.");
        return probe.Tcp switch
        {
            ProbeOutcome.Answer => new("firewall", true,
                $"{address} takes TCP connections and no UDP comes back: a firewall drops UDP, fulcrum hangs there, or that node has another secret and does not find this one.",
                $"If 'crux status' there gets no answer, restart fulcrum. Else allow UDP port {address.Port} both ways on both machines ('nft list ruleset'); then compare the flock files' fingerprints with 'fulcrum check'."),
            ProbeOutcome.Refused => new("firewall", true,
                $"{address.ToIPAddress()} is up, nothing listens on its TCP port {address.Port}, and UDP is swallowed: fulcrum is down there, and a firewall drops UDP.",
                $"Start fulcrum there, and allow UDP and TCP port {address.Port}."),
            ProbeOutcome.NoWay => new("no-machine", true, $"There is no machine at {address.ToIPAddress()}, or no way to it.", "Check the address, the power and the cable there, and the route here: 'ip neigh' and 'ip route get ADDRESS'."),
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
            return new("wrong-port", true, $"{address} belongs to this flock, and nobody here looks at port {address.Port}.", $"Give both the same --port: this node looks at {standing.Port}. Having been asked now, they will join for this time.");
        if (isInRange && datagramsReceived == 0)
        {
            return new("own-firewall", true, $"{address} belongs to this flock and answers, and nothing at all has come to UDP port {standing.Port} here: this machine's own firewall drops it.",
                $"Allow UDP and TCP port {standing.Port} in: 'nft list ruleset' shows what forbids it.");
        }
        // Who was cut off has evicted the others, and they are well.
        if (standing.Evicted is { } itself)
            return new("evicted", true, $"{address} belongs to this flock and answers. {itself}", "See 'crux doctor' without an address.");
        if (OfRelease(standing) is { } released)
            return released with { What = $"{address} answers. {released.What}", Remedy = "If it is of that flock, they have met now. Else 'crux flock seal --expect N' takes the order back." };
        if (missing is not null)
        {
            return new("returning", true, $"{address} was {missing.Name}, which left the view. It answers again, and is not a member yet.",
                "Wait: who was evicted first proves that it hears and is heard, for seconds after one eviction, for 30 s after a second within ten minutes, for 4 minutes at most. "
                + "If it takes longer, what it sends to this port may not get through: there, 'crux doctor ADDRESS' with this node's address.");
        }
        return isInRange
            ? new("joining", true, $"{address} belongs to this flock, answers, and is not a member yet.", "It joins in a moment; if it does not, it waits out an eviction, or for approval, or was denied: 'crux doctor' there says which. See 'crux node list', then 'crux node approve NODE'.")
            : new("out-of-range", true, $"{address} belongs to this flock and lies outside of where this node looks ({Places(standing)}).", "Start fulcrum with it as a --contact, or all nodes with a --range that holds it. Having been asked now, they will join for this time; if not, 'crux doctor' there says whether it is refused.");
    }

    private static Finding Foreign(NetAddress address, Machines.Flock.Authority.ForeignSighting stranger, NodeFacts node, FlockStanding standing)
    {
        var own = node.FlockId.Split('/', 2);
        if (stranger.Bloc != own[0])
            return new("wrong-bloc", true, $"{address} is of bloc '{stranger.Bloc}', and this node of '{own[0]}'; the secret is the same.", $"If they belong together, start both with the same --bloc. {Renaming}");
        if (stranger.Flock != own[^1])
            return new("wrong-name", true, $"{address} is of flock '{stranger.Flock}', and this node of '{own[^1]}'; secret and bloc are the same.", $"If they belong together, start both with the same --flock. {Renaming}");
        if (standing.Sealing is { Uuid: var uuid, AbsorbedInto: var target } && uuid == 0 && target != 0)
        {
            return new("foreign-flock", true, $"{address} belongs to the sealed flock {stranger.Uuid}. This node is to go into {target}, and has not got there.",
                "If that flock has replaced its secret ('crux key show' there and here), restart fulcrum here with its new flock file. 'crux flock seal' takes the order back.");
        }
        return new("foreign-flock", true,
            $"{address} belongs to the sealed flock {stranger.Uuid}, and this node to {standing.Sealing.Uuid}; secret, bloc and name are the same.",
            "Separate their networks, or take one into the other: 'crux flock absorb' on a node of the one that is to end. This is told until they have not met for ten minutes; in a wide range, for hours.");
    }

    private static Finding OtherVersion(NetAddress address) => new("other-version", true, $"{address} speaks another version of the protocol, or another protocol.",
        $"Compare 'fulcrum --version' on both machines. Is there no fulcrum? {StrayDatagrams.FindSender}");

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
