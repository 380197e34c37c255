using System.Collections.Immutable;

namespace Crux.Machines.Flock.Election.Fenced;

/// <summary>A leader's part: asks for the support that its lease stands on, and changes the voters one at a time.</summary>
internal sealed class Incumbent(FencedElection election, Candidacy candidacy, NodeId self)
{
    private TimeSpan _patience;
    // The highest term of which a voter of this lineage said that it can't go back behind it.
    private ulong _refusedIn;

    /// <summary>The mandate, current or last; null where this node never led.</summary>
    public Mandate? Mandate { get; private set; }

    public Instant Due => Instant.Min(Mandate!.Until, Instant.Min(Mandate.RoundDue, NeedsRetry ? Mandate.RetryDue : Instant.Never));

    // Who was not asked need not answer, and who has an old set gets the new one with its turn: only what the lease or a change waits for is urgent.
    private bool NeedsRetry => Mandate!.Former is not null || !Set.HasMajority(Mandate.SupportsRound);

    private VoterSet Set => election.Memory.Set;

    // Who is to be a voter no more counts until a majority has that on disk, and learns of it so.
    private IEnumerable<Voter> Others =>
        Mandate!.Former is { } former ? election.Others.Concat(former.Voters.Where(voter => voter.Id != self && !Set.Contains(voter.Id))) : election.Others;

    /// <summary>An election was won, perhaps by the parting word of a voter that left.</summary>
    public void Begin(Canvass won, NodeId? bequest)
    {
        var memory = election.Memory;
        Mandate = new Mandate(self, won.Term, election.Now);
        foreach (var voter in won.Granted)
            Mandate.Support(voter, won.StartedAt);
        election.Become(ElectionRole.Leading);
        // A leader changes no set before its own term's is on a majority's disks: two leaders' changes could miss each other.
        election.Remember(memory with { IsBorn = true, Set = memory.Set with { Stamp = memory.Set.Stamp with { Term = won.Term, Version = memory.Set.Stamp.Version + 1 } } });
        Mandate.Former = Set;
        election.Leaving.Clear();
        if (bequest is { } leaver)
        {
            election.Leaving.Add(leaver);
            Mandate.Support(leaver, won.StartedAt);
            Mandate.Holds(leaver, Set.Stamp);
        }
        Mandate.Renew(Set);
        Ask();
    }

    public void Tick()
    {
        if (!election.HoldsLease)
            election.Become(ElectionRole.Follower);
        else if (_refusedIn > election.Memory.Term)
        {
            // Somebody has voted in a later term and can't support this one: the same leader in a term above it can be.
            candidacy.Stand();
        }
        else if (election.Now >= Mandate!.RoundDue)
            Ask();
        else if (election.Now >= Mandate.RetryDue && NeedsRetry)
        {
            // A lease is worth a datagram each time; a slow disk is waited for.
            var isEnough = Set.HasMajority(Mandate.SupportsRound);
            RetryAfter(isEnough ? 2 * _patience : ElectionRules.RetryPeriod);
            if (!isEnough)
                Mandate.Miss(election.Now);
            foreach (var voter in Others.Where(voter => !IsUpToDate(voter)))
                Send(voter);
        }
    }

    /// <summary>Ends the lease, and frees the voters of their promises.</summary>
    public void Abdicate(NodeId heir, SetStamp stamp)
    {
        Mandate!.End(election.Now);
        foreach (var voter in election.Others)
            election.Letters.Add(new(voter, election.Compose(ElectionMessageKind.Lease, ElectionFlags.Abdicates, Mandate.Sequence, heir, VoterSet.None with { Stamp = stamp })));
        election.Become(ElectionRole.Follower);
    }

    public void OnTerm(ulong term) => _refusedIn = Math.Max(_refusedIn, term);

    public void OnSupport(Voter from, ElectionMessage message)
    {
        if (election.Role != ElectionRole.Leading || message.Lineage != election.Memory.Lineage || !message.Has(ElectionFlags.Granted) || message.Term != election.Memory.Term)
            return;
        if (message.Has(ElectionFlags.Leaves))
            election.Leaving.Add(from.Id);
        else
            election.Leaving.Remove(from.Id);
        Mandate!.Support(from.Id, message.Sequence);
        Mandate.Holds(from.Id, message.Set.Stamp);
        Settle();
    }

    /// <summary>Somebody stands who is no voter any more, and does not know.</summary>
    public void OnCanvass(Voter from, ElectionMessage message)
    {
        if (election.Role == ElectionRole.Leading && message.Lineage == election.Memory.Lineage && election.HoldsLease && !Set.Contains(from.Id))
            Send(from);
    }

    public bool TryChange(ImmutableArray<Voter> voters)
    {
        var memory = election.Memory;
        var set = new VoterSet(memory.Set.Stamp with { Version = memory.Set.Stamp.Version + 1 }, voters);
        if (election.Role != ElectionRole.Leading || !election.HoldsLease || Mandate!.Former is not null || voters.Length is 0 or > ElectionRules.MaxVoters
            || !set.IsOneStepFrom(memory.Set) || !set.Contains(self) || memory.Set.Stamp.Term != memory.Term)
            return false;
        // A newcomer that does not answer would cost the majority of a small set: it is counted in once it has.
        foreach (var newcomer in voters.Where(voter => !memory.Set.Contains(voter.Id) && !IsWilling(voter.Id)))
        {
            Send(newcomer);
            return false;
        }
        Mandate.Former = memory.Set;
        election.Remember(memory with { Set = set });
        // Who leaves has agreed, and need not be waited for. One that is still in the new set counts there only once it has that on disk: two that left
        // together, and vote by the set that they have, would else be a majority.
        foreach (var voter in election.Leaving.Where(voter => !set.Contains(voter)))
            Mandate.Holds(voter, set.Stamp);
        Ask();
        return true;
    }

    /// <summary>Counts what is known, this node's own disk included.</summary>
    public void Settle()
    {
        if (election.Durable == election.Written)
            Mandate!.Holds(self, Set.Stamp);
        if (Mandate!.Former is not null && Mandate.IsCommitted(Set))
            Mandate.Former = null;
        Mandate.Renew(Set);
    }

    // Who has just been let go has answered too, and is in the view until its goodbye comes. Only a flock that is switched off wants it back.
    private bool IsWilling(NodeId newcomer) =>
        Mandate!.SupportsSince(newcomer, election.Now - ElectionRules.LeaseLife) && (election.IsRetiring || !election.Leaving.Contains(newcomer));

    // While nothing changes, a majority is asked: others take their turn in the next round, so that everybody hears of the leader.
    private void Ask()
    {
        Mandate!.BeginRound(election.Now);
        RetryAfter(ElectionRules.RetryPeriod);
        Settle();
        List<Voter> others = [.. Others];
        var wanted = Mandate.Former is null ? Set.Majority - 1 : others.Count;
        for (var i = 0; i < wanted; i++)
            Send(others[(int)(((Mandate.Sequence * (ulong)wanted) + (ulong)i) % (ulong)others.Count)]);
    }

    // A leader that lags has its answers in its socket: to ask again before it has read them would bury the next ones deeper, until the lease is over.
    private void RetryAfter(TimeSpan patience) => (_patience, Mandate!.RetryDue) = (patience, election.Now + patience + election.Lag);

    private bool IsUpToDate(Voter voter) => voter.Id == self || (Mandate!.SupportsRound(voter.Id) && (Mandate.Former is null || Mandate.Holds(voter.Id, Set)));

    private void Send(Voter to)
    {
        var mandate = Mandate!;
        // Who votes no more by a new set would vote by no earlier one either: it learns of that set when those who stay can elect by it.
        var isEarly = !Set.Contains(to.Id) && !Set.HasMajority(id => mandate.Holds(id, Set));
        var set = isEarly || mandate.Holds(to.Id, Set) ? Set with { Voters = [] } : Set;
        election.Letters.Add(new(to, election.Compose(ElectionMessageKind.Lease, ElectionFlags.None, mandate.Sequence, self, set)));
    }
}
