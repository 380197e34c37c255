using System.Collections.Immutable;
using Crux.Machines.Flock.Election.Fenced;

namespace Crux.Machines.Flock.Election;

/// <summary>Who should vote: chosen by rendezvous hash of the view, so that nobody is favoured and everybody would choose alike.</summary>
internal sealed class VoterRoll(FlockState state)
{
    /// <summary>A voter that is gone for so long is replaced.</summary>
    public static readonly TimeSpan ReplaceAfter = TimeSpan.FromSeconds(10);

    /// <summary>A voter that is a member and gives no support for so long, asked thirty times or more, is as good as gone: its disk takes no writes, say.</summary>
    public static readonly TimeSpan MuteAfter = TimeSpan.FromMinutes(2);

    /// <summary>How long a founder waits for the blobs of members that it does not know yet.</summary>
    public static readonly TimeSpan BlobPatience = TimeSpan.FromSeconds(1);

    /// <summary>How long a newcomer among the voters is asked before another is.</summary>
    public static readonly TimeSpan NewcomerPatience = TimeSpan.FromSeconds(3);

    /// <summary>Where voters are.</summary>
    public Whereabouts Places { get; } = new(state);

    private readonly SortedDictionary<NodeId, Instant> _missingSince = [];
    // Of a newcomer that does not answer; the oldest is forgotten, and asked again.
    private readonly Queue<NodeId> _mute = new();
    private readonly SortedSet<NodeId> _spared = [];
    private (NodeId Id, Instant Since) _newcomer;
    private Instant? _waitsSince;
    private Instant? _surplusSince;

    /// <summary>From so many members on there are as many voters as may be; below, five will do.</summary>
    public const int ManyMembers = 32;

    /// <summary>How many voters this node's view needs.</summary>
    public int Wanted => Math.Min(state.Options.MaxVoters, WantedAmong(state.View.ReachableCount));

    /// <summary>How many a view of so many needs: an odd number, since one more would only make the majority larger.</summary>
    public static int WantedAmong(int members) => members switch { < 3 => members, < 5 => 3, < ManyMembers => 5, _ => ElectionRules.MaxVoters };

    /// <summary>A new lineage and its voters, this node among them; false while too few members are known by their blobs.</summary>
    public bool TryChoose(out Id128 lineage, out ImmutableArray<Voter> voters)
    {
        (lineage, voters) = (default, []);
        _waitsSince ??= state.Now;
        var others = Known([state.Id]);
        if (others.Count + 1 < Wanted && state.Now - _waitsSince < BlobPatience)
            return false;
        _waitsSince = null;
        lineage = Lineage.Mint(state.Random, state.View.ReachableCount);
        voters = [new Voter(state.Id, state.Self.Address), .. Best(others, lineage).Take(Wanted - 1)];
        return true;
    }

    /// <summary>Who is to vote where the former voters are lost, by the members of whom this node knows enough.</summary>
    public ImmutableArray<Voter> Choose(Id128 lineage) => [.. Best(Known([]), lineage).Take(Wanted)];

    /// <summary>Whether voters may be about to elect, as far as this node knows.</summary>
    public bool MayElect(VoterSet set) => set.Voters.IsEmpty || HasMajorityHere(set);

    // Asked with every step of the machine: in a method of its own what the closure captures is allocated only where there are voters.
    private bool HasMajorityHere(VoterSet set) => set.HasMajority(id => IsHere(set.Find(id)!.Value));

    /// <summary>The next set, one step from the present one; null where it is right as it is.</summary>
    public ImmutableArray<Voter>? NextSet(FencedElection election)
    {
        var set = election.Memory.Set;
        if (IsPairWithoutThird(election))
            return null;
        if (Gone(election) is { } leaver)
        {
            _missingSince.Remove(leaver.Id);
            return Moved(leaver) is { } moved ? set.Voters.Replace(leaver, moved) : set.Voters.Remove(leaver);
        }
        if (election.IsRetiring || set.Voters.Any(voter => election.Leaving.Contains(voter.Id)))
            return CanSpare(election, state.Id) ? null : Relieve(election);
        _spared.Clear();
        if (set.Voters.Length <= Wanted)
            _surplusSince = null;
        if (!state.IsSettled || set.Voters.Length == Wanted)
            return null;
        if (set.Voters.Length > Wanted)
            return IsLasting(ref _surplusSince) ? set.Voters.Remove(set.Voters.Where(voter => voter.Id != state.Id).OrderBy(IsHere).First()) : null;
        return Newcomer(set, election.Memory.Lineage) is { } newcomer ? set.Voters.Add(newcomer) : null;
    }

    /// <summary>
    /// Whether a voter of this leader may leave: those who stay are a majority when all who want to leave have left. Where nobody stays, the flock is being
    /// switched off, and should find its voters on as many disks as there are.
    /// </summary>
    public bool CanSpare(FencedElection election, NodeId leaver)
    {
        var set = election.Memory.Set;
        var stayers = StayersOf(election);
        // Of two voters the leader leaves its vote to the other.
        var isBequeathing = leaver == state.Id && election.IsRetiring && set.Voters.Length == 2 && stayers > 0;
        var isSwitchedOff = stayers == 0 && state.View.ReachableCount <= set.Voters.Count(IsHere);
        return election.Mandate!.Former is null && (stayers >= set.Majority || isBequeathing || isSwitchedOff || !set.Contains(leaver));
    }

    /// <summary>The same, of one that is told so, and leaves.</summary>
    public bool TrySpare(FencedElection election, NodeId leaver)
    {
        if (!CanSpare(election, leaver))
            return false;
        _spared.Add(leaver);
        return true;
    }

    /// <summary>Who is to lead next when this leader leaves: everybody would name the same.</summary>
    public NodeId HeirOf(FencedElection election, NodeId leader) =>
        election.Memory.Set.Voters.FirstOrDefault(voter => voter.Id != leader && IsHere(voter) && !election.Leaving.Contains(voter.Id)).Id;

    // Of three voters two are left, and no other member. They need each other either way; with the third in the set it makes a majority with
    // whichever of them is there when it comes back.
    private bool IsPairWithoutThird(FencedElection election)
    {
        var set = election.Memory.Set;
        return set.Voters.Length == 3 && state.View.ReachableCount == 2 && set.Voters.Count(IsHere) == 2
            && !election.IsRetiring && !set.Voters.Any(voter => IsHere(voter) && election.Leaving.Contains(voter.Id));
    }

    private int StayersOf(FencedElection election) => election.Memory.Set.Voters.Count(voter =>
        IsHere(voter) && !election.Leaving.Contains(voter.Id) && !(election.IsRetiring && voter.Id == state.Id));

    // Whoever leaves goes one after the other, until those who stay are a majority; where all leave, somebody comes in who stays. First who is gone already,
    // then who was told that it may go: the others are still there to agree.
    private ImmutableArray<Voter>? Relieve(FencedElection election)
    {
        var set = election.Memory.Set;
        var leavers = set.Voters.RemoveAll(voter => voter.Id == state.Id || (IsHere(voter) && !election.Leaving.Contains(voter.Id)));
        if (set.Voters.Length < ElectionRules.MaxVoters && (leavers.IsEmpty || StayersOf(election) == 0) && Newcomer(set, election.Memory.Lineage) is { } newcomer)
            return set.Voters.Add(newcomer);
        return leavers.IsEmpty ? null : set.Voters.Remove(leavers.MinBy(voter => !IsHere(voter) ? 0 : _spared.Contains(voter.Id) ? 1 : 2));
    }

    private static IEnumerable<Voter> Best(List<Voter> voters, Id128 lineage) =>
        voters.OrderByDescending(voter => Mix.Two(lineage.High, Mix.Of(voter.Id))).ThenBy(voter => voter.Id);

    private bool IsLasting(ref Instant? since) => state.Now - (since ??= state.Now) >= ReplaceAfter;

    private Voter? Gone(FencedElection election)
    {
        var gone = default(Voter?);
        foreach (var voter in election.Memory.Set.Voters)
        {
            if (Places.IsInPlace(voter) && state.Now - election.Mandate!.SilentSince(voter.Id) < MuteAfter)
                _missingSince.Remove(voter.Id);
            else if (!_missingSince.TryAdd(voter.Id, state.Now) && state.Now - _missingSince[voter.Id] >= ReplaceAfter)
                gone ??= voter;
            if (election.Leaving.Contains(voter.Id) && !IsHere(voter))
                return voter;
        }
        return gone;
    }

    // The same one is asked until it answers, which the election waits for, or until it was asked for long enough.
    private Voter? Newcomer(VoterSet set, Id128 lineage)
    {
        if (_newcomer.Id != default && state.Now - _newcomer.Since >= NewcomerPatience)
        {
            if (!set.Contains(_newcomer.Id))
                _mute.Enqueue(_newcomer.Id);
            if (_mute.Count > ElectionRules.MaxVoters)
                _mute.Dequeue();
            _newcomer = default;
        }
        var known = Best(Known([.. set.Voters.Select(voter => voter.Id)]), lineage).ToList();
        var chosen = known.Find(voter => !_mute.Contains(voter.Id));
        if (chosen.Id == default)
        {
            _mute.Clear();
            return null;
        }
        if (_newcomer.Id != chosen.Id)
            _newcomer = (chosen.Id, state.Now);
        return chosen;
    }

    private bool IsHere(Voter voter) => Places.Find(voter) is not null;

    // At another address since it was started again.
    private Voter? Moved(Voter voter)
    {
        foreach (var known in Known([]))
        {
            if (known.Id == voter.Id && known.Address != voter.Address)
                return known;
        }
        return null;
    }

    private List<Voter> Known(HashSet<NodeId> but)
    {
        var known = new List<Voter>();
        foreach (var record in state.View.Reachable)
        {
            if (state.View.BlobOf(record.Address) is { } blob && !state.Admission.IsRevoked(blob.Id) && but.Add(blob.Id))
                known.Add(new Voter(blob.Id, record.Address));
        }
        return known;
    }
}
