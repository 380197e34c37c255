using Crux.Machines.Flock.Election.Fenced;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Flock.Election;

/// <summary>
/// Where voters live. Their set names the addresses that they had when it was made; after a power cut all may have others, and nobody is there to
/// put it right before they have elected.
/// </summary>
internal sealed class Whereabouts(FlockState state)
{
    /// <summary>Least time between two searches of the view.</summary>
    public static readonly TimeSpan SearchPeriod = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<NodeId, NetAddress> _found = [];
    private Instant _searchDue;

    /// <summary>Whether a voter lives where its set says, as far as can be told.</summary>
    public bool IsInPlace(Voter voter) => voter.Id == state.Id
        ? voter.Address == state.Self.Address
        : state.View.TryGet(voter.Address, out var record) && record.Status == RecordStatus.Alive && (state.View.BlobOf(voter.Address)?.Id ?? voter.Id) == voter.Id;

    /// <summary>Whether a set names this node, and at another address.</summary>
    public bool HasMoved(VoterSet set)
    {
        foreach (var voter in set.Voters)
        {
            if (voter.Id == state.Id)
                return !IsInPlace(voter);
        }
        return false;
    }

    /// <summary>The address of a reachable voter; null where it is not to be found.</summary>
    public NetAddress? Find(Voter voter)
    {
        if (voter.Id == state.Id)
            return state.Self.Address;
        if (IsInPlace(voter))
            return voter.Address;
        if (state.Now >= _searchDue)
            Search();
        return _found.TryGetValue(voter.Id, out var address) && state.View.BlobOf(address)?.Id == voter.Id ? address : null;
    }

    private void Search()
    {
        _searchDue = state.Now + SearchPeriod;
        _found.Clear();
        foreach (var member in state.View.Reachable)
        {
            if (state.View.BlobOf(member.Address) is { } blob)
                _found[blob.Id] = member.Address;
        }
    }
}
