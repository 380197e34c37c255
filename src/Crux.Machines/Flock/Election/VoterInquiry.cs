using Crux.Machines.Flock.Election.Fenced;

namespace Crux.Machines.Flock.Election;

/// <summary>
/// Finds the newest voter set while no leader is elected. Nodes that were stopped one after the other hold different sets, and only the newest can
/// elect. The result is only reported to the operator: a node never votes by it.
/// </summary>
internal sealed class VoterInquiry(FlockState state, FencedElection election)
{
    /// <summary>Time without an elected leader before the first question, and between two questions.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(6);

    private (Id128 Lineage, VoterSet Set) _heard = (default, VoterSet.None);
    private Instant _askedAt;

    /// <summary>The set that another node holds if it is newer than this node's; otherwise null.</summary>
    public VoterSet? Newer =>
        _heard.Lineage == election.Memory.Lineage && _heard.Set.Stamp.CompareTo(election.Memory.Set.Stamp) > 0
            ? _heard.Set
            : null;

    /// <summary>Notes the set that came with a refused vote.</summary>
    public void Hear(ElectionMessage message)
    {
        if (
            message is { Kind: ElectionMessageKind.Vote, Set.Voters.IsEmpty: false }
            && message.Lineage == election.Memory.Lineage
            && message.Set.Stamp.CompareTo((Newer ?? election.Memory.Set).Stamp) > 0
        )
            _heard = (message.Lineage, message.Set);
    }

    /// <summary>Asks the voters that this node's own vote requests don't reach.</summary>
    public void Tick(Instant? unledSince)
    {
        if (unledSince is not { } since)
        {
            _heard = (default, VoterSet.None);
            return;
        }
        if (state.Now < Instant.Max(since, _askedAt) + Period || !election.Memory.IsBorn)
            return;
        _askedAt = state.Now;
        var own = election.Memory.Set;
        // A pre-vote request for term 0 is always refused and changes nothing at the receiver.
        var question = election.Compose(
            ElectionMessageKind.Canvass,
            ElectionFlags.Pre,
            0,
            state.Id,
            own with
            {
                Voters = [],
            }
        ) with
        {
            Term = 0,
        };
        foreach (var voter in (Newer ?? own).Voters)
        {
            if (voter.Id != state.Id && !(election.IsVoter && own.Contains(voter.Id)))
                election.Letters.Add(new(voter, question));
        }
    }
}
