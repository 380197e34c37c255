using Crux.Store.Wire;

namespace Crux.Store.Discovery;

/// <summary>The rules of the single-decree Paxos that chooses the birth record.</summary>
internal static class BirthRules
{
    /// <summary>An acceptor's state after a proposal; null if it refuses. It must be on disk before the answer leaves.</summary>
    public static BirthState? Accept(BirthState state, Proposal proposal)
    {
        if (
            state.Chosen is not null
            || proposal.Ballot is null
            || Rank(proposal.Ballot).CompareTo(Rank(state.Promised)) < 0
        )
            return null;
        return proposal.Value is null
            ? new BirthState(state) { Promised = proposal.Ballot }
            : new BirthState
            {
                Promised = proposal.Ballot,
                AcceptedBallot = proposal.Ballot,
                Accepted = proposal.Value,
            };
    }

    /// <summary>Whether a phase has succeeded: a majority of the voters granted it, and no node knows or suspects an existing store.</summary>
    public static bool IsGranted(IReadOnlyDictionary<NodeId, Agreement> answers, IReadOnlyCollection<NodeId> voters) =>
        !answers.Values.Any(answer => answer.Veto || answer.State?.Chosen is not null)
        && 2 * voters.Count(voter => answers.GetValueOrDefault(voter)?.Granted == true) > voters.Count;

    /// <summary>The record that phase 2 must propose; null if the proposer is free to make one.</summary>
    public static Birth? Inherited(IEnumerable<Agreement> answers) =>
        answers
            .Select(answer => answer.State)
            .Where(state => state?.Accepted is not null)
            .OrderBy(state => Rank(state.AcceptedBallot))
            .LastOrDefault()
            ?.Accepted;

    private static (long, ulong) Rank(Ballot? ballot) => (ballot?.Round ?? 0, ballot?.Proposer ?? 0);
}
