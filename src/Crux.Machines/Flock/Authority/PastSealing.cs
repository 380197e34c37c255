using Crux.Machines.Flock.Durable;
using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Election.Fenced;
using Crux.Machines.Flock.Keys;

namespace Crux.Machines.Flock.Authority;

/// <summary>What the disks of a flock hold that was sealed long ago: for worlds that begin after that.</summary>
public static class PastSealing
{
    /// <summary>The state of kind <see cref="DurableKind.Birth"/>.</summary>
    /// <param name="uuid">What the flock was sealed under; not 0.</param>
    /// <param name="credentials">Whose it is.</param>
    /// <param name="operatorKey">The operator, whose public key the credentials carry.</param>
    /// <param name="leader">Who led then.</param>
    public static ReadOnlyMemory<byte> Write(Id128 uuid, FlockCredentials credentials, INodeSigner operatorKey, INodeSigner leader)
    {
        ArgumentNullException.ThrowIfNull(credentials);
        ArgumentNullException.ThrowIfNull(operatorKey);
        ArgumentNullException.ThrowIfNull(leader);
        var authority = new FlockAuthority(credentials.Bloc.Name, credentials.Name, 0, 0, credentials.OperatorPublicKey);
        var order = OperatorOrder.Sign(OrderKind.Seal, authority, uuid, 1, new SealTerms(1, false).ToPayload(), operatorKey);
        return new BirthNote(BirthRecord.Sign(uuid, order, credentials.OperatorPublicKey.Span, [NodeId.FromPublicKey(leader.PublicKey.Span)], leader), null).ToBytes();
    }

    /// <summary>Each member's state of kind <see cref="DurableKind.Vote"/>, without which a sealed flock elects nobody. Voters are from all over the list, and the first led last.</summary>
    /// <param name="uuid">What the flock was sealed under.</param>
    /// <param name="members">All of them, one at least.</param>
    public static IEnumerable<byte[]> WriteVotes(Id128 uuid, IReadOnlyList<(NodeId Id, NetAddress Address)> members)
    {
        ArgumentNullException.ThrowIfNull(members);
        var count = VoterRoll.WantedAmong(members.Count);
        var voters = Enumerable.Range(0, count).Select(place => members[place * members.Count / count]).Select(member => new Voter(member.Id, member.Address));
        var follower = new ElectionMemory { Lineage = uuid, IsBorn = true, Term = 1 };
        var voter = follower with { VoteTerm = 1, VoteFor = members[0].Id, Supports = members[0].Id, Set = new VoterSet(new SetStamp(0, 1, 2), [.. voters]) };
        return members.Select(member => (voter.Set.Contains(member.Id) ? voter : follower).ToBytes());
    }
}
