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
            return new("no-voters", true, $"No leader can be elected: this node has not heard from any voter of lineage {election.Lineage}.",
                "Start the voters' machines. This node has not seen them since it started, so it can't name them. If they are running, it can't reach them, or its flock file has been replaced: "
                + $"probe one with 'crux doctor ADDRESS'. If they are permanently lost: {Refound}.");
        }
        var missing = election.Voters.Where(voter => voter.Presence != VoterPresence.Here).ToList();
        if (!election.LacksMajority)
        {
            return new("no-election", true, $"No leader is elected, though {election.VotersHere} of {election.Voters.Length} voters are here{(missing.Count == 0 ? "" : $" (not {Names(missing)})")}.",
                "Run 'crux doctor' on each of the voters that 'crux leader' lists: the voters may have changed without this node knowing. "
                + "Then look at their disks and at datagrams lost between them: 'journalctl -u fulcrum' there, 'crux status' for what was rejected or dropped.");
        }
        if (missing.TrueForAll(voter => voter.Presence == VoterPresence.Revoked))
        {
            return new("no-majority", true,
                $"No fenced leader: {missing.Count} of {election.Voters.Length} voters were shut out at once ({Names(missing)}). They still have the flock's keys until new voters replace them.", $"Run {Refound}.");
        }
        var needed = (election.Voters.Length / 2) + 1 - election.VotersHere;
        return new("no-majority", true,
            $"No fenced leader: {missing.Count} of {election.Voters.Length} voters are gone ({Names(missing)}). The registry accepts no changes, and keys are not rotated.",
            $"Bring {needed} of them back with {(needed == 1 ? "its disk" : "their disks")}, or repair the network: 'crux doctor {missing[0].Address}' probes one. If they and their disks are permanently lost: {Refound}.");
    }

    /// <summary>The voters that are missing while a leader is still elected; null if there are none.</summary>
    public static Finding? OfDeadVoters(FlockStanding standing)
    {
        if (standing.Election is not { UnledSince: null, IsBorn: true } election)
            return null;
        if (election.VotersHere == election.Voters.Length)
            return OfVacancy(election);
        var missing = election.Voters.Where(voter => voter.Presence != VoterPresence.Here).ToList();
        var spare = election.VotersHere - (election.Voters.Length / 2) - 1;
        return new("voter-missing", true,
            $"{missing.Count} of {election.Voters.Length} voters {(missing.Count == 1 ? "is" : "are")} gone ({Names(missing)}): {(spare > 0 ? $"the quorum survives the loss of {spare} more" : "the loss of another ends the quorum")}.",
            "A spare member replaces a missing voter within seconds. If there is none, bring the voter back or add a node. Before you stop a node, run 'crux node safe-to-stop NODE'.");
    }

    /// <summary>Voters that the view still lists, and that did not answer just now.</summary>
    public static Finding OfSilent(List<VoterReport> silent, ElectionReport election) => new(
        "voter-missing",
        true,
        $"{silent.Count} of {election.Voters.Length} voters {(silent.Count == 1 ? "does" : "do")} not answer ({Names(silent)}).",
        $"Stop no other node until that is over. See 'crux doctor {silent[0].Address}'.");

    // The leader removes a lost voter first, and adds another afterwards.
    private static Finding? OfVacancy(ElectionReport election) => election.Voters.Length >= election.VotersWanted ? null : new(
        "voter-missing",
        true,
        $"The flock has only {election.Voters.Length} of its {election.VotersWanted} voters.",
        "The leader adds a member within seconds. Stop no node until then. See 'crux leader'.");

    private static string Names(List<VoterReport> voters) =>
        string.Join(", ", voters.Select(voter => $"{voter.Name} at {voter.Address}{(voter.Presence is VoterPresence.Unreachable or VoterPresence.Revoked ? $", {voter.Presence.ToString().ToLowerInvariant()}" : "")}"));
}
