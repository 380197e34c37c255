using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Election;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>Who votes, as a flock grows and loses some: changed by the leader, by a majority, and by nobody's order.</summary>
public sealed class VoterStories
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    /// <summary>Of eight seeds five once had no elected leader ever after, and seven where nobody waited.</summary>
    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 4)]
    [InlineData(12, 9)]
    [InlineData(40, 28)]
    public void Most_of_a_flock_may_be_switched_off_at_once_and_the_rest_elects(int count, int leavers)
    {
        for (var seed = 1UL; seed <= 8; seed++)
        {
            var flock = DepartureStories.Settled(count, seed);
            flock.Run(TimeSpan.FromSeconds(10));
            flock.Stop(flock.Nodes.Take(leavers));
            // Longer than any lease from before.
            flock.Run(TimeSpan.FromSeconds(5));
            Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null && flock.IsAtOne(), TimeSpan.FromSeconds(15)), $"seed {seed}: {Describe(flock)}");
        }
    }

    /// <summary>The last but one was never spared, and only its goodbye took it out of the set.</summary>
    [Theory, InlineData(2), InlineData(3), InlineData(5)]
    public void A_leader_that_stays_alone_leads_on_though_all_goodbyes_are_lost(int count)
    {
        var flock = DepartureStories.Settled(count, 1);
        flock.Run(TimeSpan.FromSeconds(10));
        var leader = LeaderOf(flock)!;
        flock.Filter = (_, _, bytes) => PlainFrame.KindOf(bytes) != MessageKind.Goodbye;

        flock.Stop(flock.Nodes.Where(node => node != leader));

        Assert.Single(leader.Machine.Election.Voters);
        Assert.False(flock.RunUntil(() => LeaderOf(flock) != leader, Patience), Describe(flock));
    }

    /// <summary>As those do whose disks take no writes. They kept their places, so one death was a majority lost.</summary>
    [Fact]
    public void Voters_that_are_members_and_support_nobody_are_replaced()
    {
        var flock = DepartureStories.Settled(9, 1);
        flock.Run(TimeSpan.FromSeconds(10));
        var leader = LeaderOf(flock)!;
        var voters = leader.Machine.Election.Voters.Select(voter => voter.Id).ToList();
        var mute = voters.Where(id => id != leader.Id).Take(2).ToList();
        flock.Filter = (from, _, bytes) => !mute.Contains(from.Id) || PlainFrame.KindOf(bytes) is < MessageKind.Lease or > MessageKind.Vote;

        flock.Run(TimeSpan.FromMinutes(3));

        Assert.Equal(mute, voters.Except(leader.Machine.Election.Voters.Select(voter => voter.Id)));
        Assert.Equal(5, VotersOf(flock));
        leader.IsDead = true;
        Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null, Patience), Describe(flock));
    }

    /// <summary>The one that was away had been taken out of the set, so the other waited for one that was dead.</summary>
    [Theory]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, true)]
    [InlineData(4, true)]
    public void Any_two_of_three_elect_though_the_third_was_away_first_and_is_dead_now(ulong seed, bool leaves)
    {
        var flock = DepartureStories.Settled(3, seed);
        flock.Run(TimeSpan.FromSeconds(10));
        var (leader, away) = (LeaderOf(flock)!, flock.Nodes.First(node => node != LeaderOf(flock)));
        if (leaves)
            flock.Stop(away);
        away.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.Same(leader, LeaderOf(flock));
        leader.IsDead = true;
        flock.Start(TestFlock.HostOf(away.Address));
        Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null && flock.IsAtOne(), Patience), Describe(flock));
    }

    /// <summary>Leases of containers, or of a DHCP server that has forgotten all: whoever stood wrote to where the others had been.</summary>
    [Theory]
    [InlineData(3)]
    [InlineData(12)]
    public void Voters_that_all_come_back_at_other_addresses_elect(int count)
    {
        var flock = DepartureStories.Settled(count, 1);
        flock.Run(TimeSpan.FromSeconds(15));
        var lineage = LeaderOf(flock)!.Machine.Election.Lineage;
        foreach (var node in flock.Nodes)
            node.IsDead = true;
        flock.Run(TimeSpan.FromSeconds(5));
        for (var host = 1; host <= count; host++)
            flock.Start(70 + host, identity: (ulong)host);
        Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null && flock.IsAtOne(), Patience), Describe(flock));
        Assert.Equal(lineage, LeaderOf(flock)!.Machine.Election.Lineage);
        // Their set is put right soon, too.
        Assert.True(flock.RunUntil(() => LeaderOf(flock)!.Machine.Election.Voters.All(voter => flock.Living.Any(node => node.Address == voter.Address)), Patience), Describe(flock));
    }

    [Fact]
    public void A_flock_that_is_switched_off_finds_its_voters_on_as_many_disks_as_it_had()
    {
        for (var seed = 1UL; seed <= 8; seed++)
        {
            var flock = DepartureStories.Settled(12, seed);
            flock.Run(TimeSpan.FromSeconds(10));
            var voters = LeaderOf(flock)!.Machine.Election.Voters.Select(voter => voter.Id).ToList();
            flock.Stop(flock.Nodes);
            flock.Run(TimeSpan.FromMinutes(1));
            // Two of five don't come back.
            flock.Start(Enumerable.Range(1, 12).Where(host => voters.IndexOf(flock.Nodes[host - 1].Id) is not (0 or 1)));
            Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null && flock.IsAtOne(), Patience), $"seed {seed}: {Describe(flock)}");
        }
    }

    [Fact]
    public void Voters_grow_with_the_flock_from_one_to_seven()
    {
        var flock = new TestFlock(1);
        var sizes = new List<int>();
        foreach (var (hosts, voters) in ((int, int)[])[(1, 1), (3, 3), (5, 5), (32, 7)])
        {
            flock.Start(Enumerable.Range(flock.Nodes.Count + 1, hosts - flock.Nodes.Count));
            Assert.True(flock.RunUntil(() => VotersOf(flock) == voters && flock.Living.All(node => node.Machine.Election.Voters.Length == voters), Patience), Describe(flock));
            sizes.Add(VotersOf(flock));
        }
        Assert.Equal([1, 3, 5, 7], sizes);
        Assert.Single(flock.Living.Select(node => node.Machine.Election.Lineage).Distinct());
    }

    [Fact]
    public void Voters_that_die_one_by_one_are_replaced_until_none_of_the_first_is_left()
    {
        var flock = new TestFlock(2);
        flock.Start(Enumerable.Range(1, 12));
        Assert.True(flock.RunUntil(() => VotersOf(flock) == 5, Patience), Describe(flock));
        var lineage = LeaderOf(flock)!.Machine.Election.Lineage;
        for (var round = 0; round < 5; round++)
        {
            var victim = LeaderOf(flock)!.Machine.Election.Voters.Select(voter => voter.Id).First(id => flock.Living.Any(node => node.Id == id));
            flock.Living.Single(node => node.Id == victim).IsDead = true;
            Assert.True(flock.RunUntil(() => LeaderOf(flock)?.Machine.Election.Voters is { Length: 5 } voters && voters.All(voter => voter.Id != victim && voter.Presence == VoterPresence.Here), Patience), Describe(flock));
            Assert.True(flock.RunUntil(flock.IsAtOne, Patience), Describe(flock));
        }
        Assert.All(flock.Living, node => Assert.Equal(lineage, node.Machine.Election.Lineage));
    }

    [Fact]
    public void Everybody_knows_by_name_which_voters_are_missing_also_who_is_none()
    {
        var flock = new TestFlock(3);
        flock.Start(Enumerable.Range(1, 9));
        Assert.True(flock.RunUntil(() => VotersOf(flock) == 5 && flock.IsAtOne(), Patience), Describe(flock));
        var voters = LeaderOf(flock)!.Machine.Election.Voters.Select(voter => voter.Id).ToList();
        var lost = flock.Living.Where(node => voters.Contains(node.Id)).Take(3).ToList();
        lost.ForEach(node => node.IsDead = true);
        flock.Run(TimeSpan.FromSeconds(30));
        foreach (var node in flock.Living)
        {
            var report = node.Machine.Election;
            Assert.True(report.LacksMajority);
            Assert.NotNull(report.UnledSince);
            Assert.Equal(
                lost.Select(gone => gone.Self.Name).Order(StringComparer.Ordinal),
                report.Voters.Where(voter => voter.Presence == VoterPresence.Gone).Select(voter => voter.Name).Order(StringComparer.Ordinal));
        }
    }

    internal static TestNode? LeaderOf(TestFlock flock) => flock.Living.FirstOrDefault(node => !node.IsFrozen && node.Machine.Election.IsFenced(flock.Now));

    internal static string Describe(TestFlock flock) => string.Join('\n', flock.Living.Select(node =>
        $"{flock.Now} {node.Self.Name} term {node.View.Token.Term} {node.View.Grade} {node.View.Leader?.Brief} lineage {node.Machine.Election.Lineage.High:x} "
        + $"voters {node.Machine.Election.VotersHere}/{node.Machine.Election.Voters.Length} members {node.Alive}"));

    private static int VotersOf(TestFlock flock) => LeaderOf(flock)?.Machine.Election.Voters.Length ?? 0;
}
