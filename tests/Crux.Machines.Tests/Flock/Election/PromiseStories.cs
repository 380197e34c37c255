using Crux.Machines.Flock.Election.Fenced;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>What a voter has promised holds, whatever becomes of it or of whom it promised it to.</summary>
public sealed class PromiseStories
{
    private static readonly Voter Self = VoterAt(1), Leader = VoterAt(2), Other = VoterAt(3);

    private Instant _now = new(TimeSpan.TicksPerHour);

    /// <summary>The leader's disk was copied. The copy has its name, was voted for at once, and led beside it.</summary>
    [Fact]
    public void A_promise_to_a_leader_is_none_to_its_copy_elsewhere()
    {
        var voter = Supporting();
        _now += TimeSpan.FromSeconds(0.1);
        Assert.False(IsGranted(voter, Leader with { Address = TestFlock.AddressOf(9) }));
        Assert.True(IsGranted(voter, Leader));
    }

    [Fact]
    public void Nor_does_the_copy_s_goodbye_end_it()
    {
        var voter = Supporting();
        voter.Release(_now, Leader with { Address = TestFlock.AddressOf(9) }, heir: Other.Id);
        Assert.False(IsGranted(voter, Other));
        voter.Release(_now, Leader, heir: Other.Id);
        Assert.True(IsGranted(voter, Other));
    }

    /// <summary>It followed another lineage for a moment, forgot what it had promised in its own, and came back as that was sealed.</summary>
    [Fact]
    public void Who_comes_back_into_a_lineage_by_its_sealing_keeps_what_it_promised_there()
    {
        var voter = Supporting();
        voter.Follow(_now, 9, 3);
        voter.Enter(_now, 7);
        voter.Persisted(_now, voter.Written);
        Assert.False(IsGranted(voter, Other));
    }

    /// <summary>It was made a voter before it heard of the order by which there was a new era, and said nothing for a minute and a half.</summary>
    [Fact]
    public void Whoever_is_a_voter_of_the_new_era_already_votes_once_the_order_has_come()
    {
        var first = 2 * ElectionRules.RefoundingLeap;
        var voter = new FencedElection(Self.Id, Disk(7, new VoterSet(new SetStamp(0, 5, 2), [Self, Leader, Other])), new SeededRandom(1), _now);
        voter.Follow(_now, 7, first + 1);
        var set = new VoterSet(new SetStamp(1000, first + 1, 3), [Leader, Self, Other]);
        voter.Receive(_now, Leader, new ElectionMessage(ElectionMessageKind.Lease, ElectionFlags.None, 7, first + 1, 1, Leader.Id, first + 1, set));
        voter.Persisted(_now, voter.Written);
        voter.Refound(_now, 7, 1000, first, [Leader]);
        _now += 2 * ElectionRules.Promise;
        voter.Letters.Clear();
        voter.Receive(_now, Other, new ElectionMessage(ElectionMessageKind.Canvass, ElectionFlags.Pre, 7, first + 2, 1, Other.Id, first + 1, set));
        Assert.Contains(voter.Letters, letter => letter.Message.Has(ElectionFlags.Granted));
    }

    /// <summary>The order made it forget every promise, also one to a leader of the era that the order begins.</summary>
    [Fact]
    public void A_vote_in_the_new_era_binds_though_the_order_comes_after_it()
    {
        var voter = Supporting();
        var first = 2 * ElectionRules.RefoundingLeap;
        var stamp = new SetStamp(1000, first, 1);
        _now += 2 * ElectionRules.Promise;
        Assert.True(IsGranted(voter, Leader, first + 1, stamp));

        voter.Refound(_now, 7, stamp.Era, first, [Self, Leader, Other]);

        Assert.False(IsGranted(voter, Other, first + 2, stamp));
        _now += ElectionRules.Promise;
        Assert.True(IsGranted(voter, Other, first + 2, stamp));
    }

    /// <summary>Terms leap too where a refounded lineage was absorbed. Whoever became a voter then waited for an order that there never was.</summary>
    [Theory, InlineData(0, true), InlineData(1000, false)]
    public void After_a_leap_a_voter_votes_where_its_leader_shows_that_the_era_is_the_same(ulong era, bool votes)
    {
        var voter = Supporting();
        var term = 2 * ElectionRules.RefoundingLeap;
        var stamp = new SetStamp(era, term, 3);
        voter.Follow(_now, 7, term);

        voter.Receive(_now, Leader, new ElectionMessage(ElectionMessageKind.Lease, ElectionFlags.None, 7, term, 1, Leader.Id, term, new VoterSet(stamp, [])));

        _now += ElectionRules.Promise;
        Assert.Equal(votes, IsGranted(voter, Other, term + 1, stamp));
    }

    /// <summary>A candidate counts its questions anew with each start: a vote from before it counted for a later term, whose voter was free to vote again (seed 1).</summary>
    [Fact]
    public void A_vote_that_a_slow_disk_held_back_counts_for_no_later_life_of_the_candidate()
    {
        for (var seed = 1UL; seed <= 5; seed++)
        {
            var net = ElectionNet.Founded(seed, 3, out _);
            var (a, b, c) = (net.Nodes[0], net.Nodes[1], net.Nodes[2]);
            net.Run(TimeSpan.FromSeconds(3));
            c.Island = 2;
            net.Crash(a);
            net.Boot(a);
            Assert.True(net.RunUntil(() => b.Machine!.Memory.VoteTerm == 2, TimeSpan.FromSeconds(3)), net.Describe());
            DelayWrites(b, Instant.Never);
            net.Crash(a);
            net.Run(TimeSpan.FromSeconds(1.5));
            net.Boot(a);
            Assert.True(net.RunUntil(() => a.Machine!.Role == ElectionRole.Standing, TimeSpan.FromSeconds(3)), net.Describe());
            // From here on nothing of it arrives anywhere; what was on its way to it does.
            a.Island = 1;
            net.Run(TimeSpan.FromMilliseconds(20));
            a.Island = 0;
            DelayWrites(b, net.Now);
            net.Run(TimeSpan.FromMilliseconds(0.1));
            a.Island = 1;
            c.Island = 0;
            net.Run(TimeSpan.FromSeconds(6));
            Assert.True(net.Breaches.Count == 0, $"seed {seed}: {string.Join(" ", net.Breaches.Take(3))}");
        }
    }

    private static void DelayWrites(ElectionNode node, Instant until)
    {
        for (var i = 0; i < node.Writes.Count; i++)
            node.Writes[i] = node.Writes[i] with { At = until };
    }

    private static Voter VoterAt(int host) => new(new NodeId(0, (ulong)host), TestFlock.AddressOf(host));

    private static ElectionMemory Disk(Id128 lineage, VoterSet set) =>
        new() { IsBorn = true, Lineage = lineage, Term = 5, VoteTerm = 5, VoteFor = Leader.Id, Supports = Leader.Id, Set = set };

    // One that has just promised its support to the leader of term 5.
    private FencedElection Supporting()
    {
        var set = new VoterSet(new SetStamp(0, 5, 2), [Self, Leader, Other]);
        var voter = new FencedElection(Self.Id, Disk(7, set), new SeededRandom(1), _now);
        _now += TimeSpan.FromSeconds(10);
        voter.Receive(_now, Leader, new ElectionMessage(ElectionMessageKind.Lease, ElectionFlags.None, 7, 5, 9, Leader.Id, 5, set));
        Assert.Contains(voter.Letters, letter => letter.Message.Kind == ElectionMessageKind.Support && letter.Message.Has(ElectionFlags.Granted));
        return voter;
    }

    private bool IsGranted(FencedElection voter, Voter candidate, ulong term = 6, SetStamp? stamp = null)
    {
        voter.Letters.Clear();
        voter.Receive(_now, candidate, new ElectionMessage(ElectionMessageKind.Canvass, ElectionFlags.None, 7, term, 1, candidate.Id, term, new VoterSet(stamp ?? voter.Memory.Set.Stamp, [])));
        voter.Persisted(_now, voter.Written);
        return voter.Letters.Exists(letter => letter.Message.Kind == ElectionMessageKind.Vote && letter.Message.Has(ElectionFlags.Granted));
    }
}
