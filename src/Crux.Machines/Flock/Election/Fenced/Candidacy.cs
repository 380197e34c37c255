namespace Crux.Machines.Flock.Election.Fenced;

/// <summary>When a voter stands, whom it asks, and what it makes of the answers.</summary>
internal sealed class Candidacy(FencedElection election, NodeId self, SeededRandom random)
{
    private readonly CanvassTimeout _timeout = new();
    private Canvass? _canvass;
    private Instant _standAt = Instant.Never;
    private Instant _heldBackUntil;
    private ulong _canvasses;
    private ulong _votedAt;

    public Instant Due => _canvass is { } canvass ? Instant.Min(canvass.RetryDue, _timeout.EndOf(canvass, self)) : StandsAt;

    private Instant StandsAt
    {
        get
        {
            if (!election.IsVoter || election.IsRetiring || _standAt == Instant.Never)
                return Instant.Never;
            var from = Instant.Max(Instant.Max(_standAt, election.PromiseUntil), Instant.Max(election.QuietUntil, _heldBackUntil));
            return election.IsLeaderSeen ? from + ElectionRules.Neglect : from;
        }
    }

    /// <summary>Stands some time after <paramref name="from"/>, unless something comes in between.</summary>
    public void StandSoon(Instant from) => _standAt = from + random.Next(ElectionRules.StandJitter);

    public void StandAt(Instant at) => _standAt = at;

    /// <summary>Nobody leads from now on, and the others are to stand first.</summary>
    public void HoldBack() => _heldBackUntil = election.Now + ElectionRules.Reluctance + random.Next(ElectionRules.StandJitter);

    /// <summary>Somebody else is to lead.</summary>
    public void End() => _canvass = null;

    public void Tick()
    {
        if (_canvass is { } canvass && election.Now >= _timeout.EndOf(canvass, self))
        {
            _timeout.GaveUp(election.Now, canvass);
            election.Become(ElectionRole.Follower);
            StandSoon(election.Now + (ElectionRules.LagsOfRest * election.Lag));
        }
        if (_canvass is not null)
            Ask();
        else if (election.Now >= StandsAt && !election.LeansToSelf())
            StandSoon(election.Now + ElectionRules.LeanTime);
        else if (election.Now >= StandsAt)
        {
            election.Become(ElectionRole.Canvassing);
            Begin(ElectionFlags.Pre, NextTerm);
        }
    }

    /// <summary>Stands at once, without asking first whether it would be elected.</summary>
    public void Stand()
    {
        var term = NextTerm;
        election.Become(ElectionRole.Standing);
        election.Remember(election.Memory with { Term = term, VoteTerm = term, VoteFor = self, Supports = self });
        Begin(ElectionFlags.None, term);
    }

    public void Begin(ElectionFlags kind, ulong term)
    {
        var endsAt = election.Now + ElectionRules.CanvassLife + (ElectionRules.LagsOfCanvass * election.Lag) + random.Next(ElectionRules.StandJitter);
        _canvass = new Canvass(kind, term, ++_canvasses, election.Now, endsAt);
        // A vote for itself counts like any other: once it is on disk.
        _votedAt = election.Written;
        Ask();
        Persisted();
    }

    public void Persisted()
    {
        if (_canvass is not { } canvass || (canvass.IsReal && election.Durable < _votedAt) || canvass.HasGranted(self))
            return;
        canvass.Grant(self);
        _timeout.OnOwnVote(election.Now, canvass);
        canvass.RetryDue = election.Now;
        Ask();
        Count(canvass);
    }

    public void OnVote(Voter from, ElectionMessage message)
    {
        _timeout.OnVote(election.Now, message.Sequence);
        if (_canvass is not { } canvass || message.Sequence != canvass.Number || message.Subject != self
            || (message.Flags & (ElectionFlags.Pre | ElectionFlags.Founding)) != canvass.Kind)
            return;
        // A vote that a slow disk held back may be for a canvass of an earlier life of this node, which had the same number.
        if (message.Has(ElectionFlags.Granted) && message.Lineage == election.Memory.Lineage && (!canvass.IsReal || message.Term == canvass.Term))
        {
            canvass.Grant(from.Id);
            Count(canvass);
        }
        else if (message.Has(ElectionFlags.Founding) && message.Has(ElectionFlags.Born))
            election.Follow(election.Now, message.Lineage, message.Term);
    }

    private ulong NextTerm => election.LastTerm + 1;

    private void Ask()
    {
        var canvass = _canvass!;
        if (election.Now < canvass.RetryDue)
            return;
        canvass.RetryDue = election.Now + ElectionRules.RetryPeriod + election.Lag;
        // Nobody is asked for a vote before this node's own is on disk. While that takes long, those who encouraged it are kept from encouraging others;
        // but not to the end, or one disk that hangs would keep everybody from standing.
        if (canvass.HasGranted(self))
            Ask(canvass, canvass.Kind);
        else if (canvass.Kind == ElectionFlags.None && election.Now > canvass.StartedAt && election.Now < canvass.StartedAt + ElectionRules.SlowestWrite)
            Ask(canvass, ElectionFlags.Pre);
    }

    private void Ask(Canvass canvass, ElectionFlags kind)
    {
        var memory = election.Memory;
        var set = kind == ElectionFlags.Founding ? memory.Set : memory.Set with { Voters = [] };
        foreach (var voter in Asked(canvass).Where(voter => !canvass.HasGranted(voter.Id)))
        {
            var question = election.Compose(ElectionMessageKind.Canvass, kind, canvass.Number, self, set) with { Term = canvass.Term };
            election.Letters.Add(new(voter, question));
        }
    }

    // This node may have been replaced while it was away. Only the leader can tell it, and that may be none of the voters it knows.
    private IEnumerable<Voter> Asked(Canvass canvass) =>
        !canvass.IsReal && election.LeaderSeen is { } leader && !election.Memory.Set.Contains(leader.Id) ? election.Others.Append(leader) : election.Others;

    private void Count(Canvass canvass)
    {
        if (!election.Memory.Set.HasMajority(voter => canvass.HasGranted(voter) || election.HasVoteOf(voter)))
            return;
        _canvass = null;
        if (canvass.IsReal)
            election.Win(canvass);
        else
            Stand();
    }
}
