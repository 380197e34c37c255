using Crux.Machines.Flock.Election;
using Crux.Machines.Flock.Election.Fenced;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>A member lied about terms as much as is believed, and is gone. Whoever had not heard the lie took all later terms for lies.</summary>
public sealed class LeapingTermStories
{
    private const ulong Leap = 1UL << 32;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(20);

    [Theory, InlineData(1), InlineData(20)]
    public void The_next_leader_is_elected_and_followed_also_by_a_newcomer_and_after_a_power_cut(uint lies)
    {
        var flock = SealedFlock.Of(9, seed: 1);
        Lie(flock, lies);

        SealedFlock.LeaderOf(flock).IsDead = true;
        AssertAllFollow(flock, above: lies * Leap);
        flock.Start(20);
        AssertAllFollow(flock, above: lies * Leap);
        SealedFlock.CutPower(flock);
        AssertAllFollow(flock, above: lies * Leap);
    }

    [Fact]
    public void A_voter_that_was_away_meanwhile_catches_up()
    {
        var flock = SealedFlock.Of(5, seed: 1);
        var away = SealedFlock.MemberOf(flock);
        away.IsDead = true;
        Lie(flock, lies: 10);
        flock.Run(Patience);
        SealedFlock.LeaderOf(flock).IsDead = true;
        AssertAllFollow(flock, above: 10 * Leap);

        SealedFlock.StartAgain(flock, away);

        AssertAllFollow(flock, above: 10 * Leap);
    }

    [Fact]
    public void Voters_of_whom_each_was_told_another_term_elect()
    {
        var net = ElectionNet.Founded(1, 3, out _);
        net.Run(TimeSpan.FromSeconds(3));
        foreach (var node in net.Nodes)
        {
            net.Crash(node);
            var term = 1 + (10 * Leap * (ulong)node.Number);
            node.Disk = node.Disk with { Term = term, VoteTerm = term };
            net.Boot(node);
        }

        Assert.True(net.RunUntil(() => net.Leader is not null, 3 * ElectionRules.RefoundingPatience), net.Describe());
        Assert.Empty(net.Breaches);
    }

    [Fact]
    public void A_term_far_beyond_that_is_not_believed()
    {
        var flock = SealedFlock.Of(9, seed: 1);
        var (leader, liar) = (SealedFlock.LeaderOf(flock), SealedFlock.MemberOf(flock));
        using var insider = new Insider(flock, liar);

        Tell(flock, insider, ClaimOf(insider, 1UL << 61) with { Weight = 9, Lineage = leader.Machine.Election.Lineage });

        Assert.All(flock.Living, node => Assert.Equal(leader.Id, node.Machine.State.Claim?.Leader));
    }

    private static void Lie(TestFlock flock, uint lies)
    {
        using var insider = new Insider(flock, SealedFlock.MemberOf(flock));
        var term = SealedFlock.LeaderOf(flock).Machine.Election.Term;
        for (var lie = 1U; lie <= lies; lie++)
            Tell(flock, insider, ClaimOf(insider, term + (lie * Leap)));
        insider.Body.IsDead = true;
    }

    private static LeaderClaim ClaimOf(Insider liar, ulong term) => new(liar.Body.Id, liar.Body.Address, liar.RecordOf(liar.Body, 1).Salt, term, Weight: 0, Revision: 1);

    private static void Tell(TestFlock flock, Insider liar, LeaderClaim claim)
    {
        foreach (var node in flock.Living.Where(node => node != liar.Body))
            liar.Gossip(node, [claim.Signed(flock.Signers.For((ulong)TestFlock.HostOf(liar.Body.Address)))]);
        flock.Run(TimeSpan.FromMilliseconds(50));
    }

    private static void AssertAllFollow(TestFlock flock, ulong above) =>
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.All(node => node.Machine.Fence?.Term > above), Patience), VoterStories.Describe(flock));
}
