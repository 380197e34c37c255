using Crux.Machines.Flock.Election;

namespace Crux.Services.Operator;

/// <summary>Why nobody is elected, where that lasts: who is missing, and what to do.</summary>
internal static class VoterShortage
{
    /// <summary>A change of leader takes less than this, and is no news.</summary>
    public static readonly TimeSpan Grace = TimeSpan.FromSeconds(15);

    private const string Refound = "'crux flock refound --operator-key FILE'";

    /// <summary>What is wrong and what to do; null where a leader is elected, or is about to be.</summary>
    public static Finding? Of(FlockStanding standing)
    {
        if (standing.Election is not { UnledSince: { } since } election || standing.ReadAt - since < Grace)
            return null;
        if (election.Voters.IsEmpty)
        {
            return new("no-voters", true, $"No leader is elected any more: none of the voters of lineage {election.Lineage} is heard of here.",
                "Start the machines that voted; this node has not met them since it started, and can't name them. If they run, it does not reach them, or its flock file has been replaced: "
                + $"'crux doctor ADDRESS' asks one. If they are lost for good: {Refound}.");
        }
        var missing = election.Voters.Where(voter => voter.Presence != VoterPresence.Here).ToList();
        if (!election.LacksMajority)
        {
            return new("no-election", true, $"No leader is elected, though {election.VotersHere} of {election.Voters.Length} voters are here{(missing.Count == 0 ? "" : $" (not {Names(missing)})")}.",
                "Run 'crux doctor' on each of the voters that 'crux leader' lists: others may vote by now, and this node not have heard of it. "
                + "Then look at their disks and at datagrams lost between them: 'journalctl -u fulcrum' there, 'crux status' for what was rejected or dropped.");
        }
        if (missing.TrueForAll(voter => voter.Presence == VoterPresence.Revoked))
        {
            return new("no-majority", true,
                $"No fenced leader: {missing.Count} of {election.Voters.Length} voters were shut out at once ({Names(missing)}). They still have the flock's keys until others vote in their place.", $"Run {Refound}.");
        }
        var needed = (election.Voters.Length / 2) + 1 - election.VotersHere;
        return new("no-majority", true,
            $"No fenced leader: {missing.Count} of {election.Voters.Length} voters are gone ({Names(missing)}). The registry takes no changes, and keys are not rotated.",
            $"Bring {needed} of them back with {(needed == 1 ? "its disk" : "their disks")}, or mend the network to them: 'crux doctor {missing[0].Address}' asks there. If they are lost for good, disks and all: {Refound}.");
    }

    /// <summary>The voters that are missing while a leader is still elected; null if there are none.</summary>
    public static Finding? OfDeadVoters(FlockStanding standing)
    {
        if (standing.Election is not { UnledSince: null, IsBorn: true } election || election.VotersHere == election.Voters.Length)
            return null;
        var missing = election.Voters.Where(voter => voter.Presence != VoterPresence.Here).ToList();
        var spare = election.VotersHere - (election.Voters.Length / 2) - 1;
        return new("voter-missing", true,
            $"{missing.Count} of {election.Voters.Length} voters {(missing.Count == 1 ? "is" : "are")} gone ({Names(missing)}): {(spare > 0 ? $"the quorum survives the loss of {spare} more" : "the loss of another ends the quorum")}.",
            "If there is a member to take its place, that happens within seconds; otherwise bring it back or add a node. Before you stop a node, run 'crux node safe-to-stop NODE'.");
    }

    private static string Names(List<VoterReport> voters) =>
        string.Join(", ", voters.Select(voter => $"{voter.Name} at {voter.Address}{(voter.Presence is VoterPresence.Unreachable or VoterPresence.Revoked ? $", {voter.Presence.ToString().ToLowerInvariant()}" : "")}"));
}
