using Crux.Machines.Flock.Election;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>Machines that have just been powered on write much, and a vote waits its turn.</summary>
public sealed class SlowDiskStories
{
    private const ulong Seeds = 40;

    private static readonly TimeSpan Slow = TimeSpan.FromSeconds(1.5);

    /// <summary>A canvass was given up after a second, before the votes were on their disks: from 0.55 s for a write on nobody was ever elected.</summary>
    [Theory]
    [InlineData(3, 0.6)]
    [InlineData(5, 1.8)]
    public void Voters_whose_disks_are_all_slow_elect_at_the_first_try(int count, double seconds)
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            var net = Settled(seed, count);
            net.DiskDelay = TimeSpan.FromSeconds(seconds);
            AssertSucceeded(net, seed, TimeSpan.FromSeconds(9));
            Assert.Equal(2UL, net.Leader!.Machine!.Mandate!.Term);
        }
    }

    [Fact]
    public void A_candidate_with_a_quick_disk_learns_from_late_votes_to_wait_for_them()
    {
        var net = new ElectionNet(1, 3);
        net.Nodes[1].DiskDelay = net.Nodes[2].DiskDelay = Slow;
        net.Found(net.Nodes[0], net.Nodes);
        Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(6)), net.Describe());
    }

    [Fact]
    public void A_candidate_whose_disk_hangs_lets_the_others_elect()
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            var net = Settled(seed, 5);
            net.Nodes[1].DiskDelay = TimeSpan.FromHours(1);
            AssertSucceeded(net, seed, TimeSpan.FromSeconds(8));
        }
    }

    /// <summary>The others took its word that it was elected for older than its provisional claim, and attended no steward ever after.</summary>
    [Fact]
    public void A_founder_that_outbids_a_rival_while_it_waits_for_votes_is_followed_as_elected()
    {
        var flock = new TestFlock(1) { DiskDelay = TimeSpan.FromMilliseconds(700) };
        flock.Start(Enumerable.Range(1, 7));
        Assert.True(flock.RunUntil(() => flock.Living.Any(node => node.Machine.Election.Lineage != 0), TimeSpan.FromSeconds(10)));
        var founder = flock.Living.Single(node => node.Machine.Election.Lineage != 0);
        var rival = flock.Living.First(node => !founder.Machine.Election.Voters.Any(voter => voter.Id == node.Id));
        var term = founder.Machine.Election.Term;
        using var insider = new Insider(flock, rival);
        var claim = new LeaderClaim(rival.Id, rival.Address, insider.RecordOf(rival, 1).Salt, term, Weight: 1, Revision: 1).Signed(flock.Signers.For((ulong)TestFlock.HostOf(rival.Address)));

        while (founder.Machine.Digest.Term == term)
        {
            Assert.Null(VoterStories.LeaderOf(flock));
            insider.Gossip(founder, [claim]);
            flock.Run(TimeSpan.FromMilliseconds(50));
        }
        rival.IsDead = true;

        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.Fence?.Leader == founder.Id), TimeSpan.FromSeconds(3)), VoterStories.Describe(flock));
    }

    private static ElectionNet Settled(ulong seed, int count)
    {
        var net = ElectionNet.Founded(seed, count, out _);
        net.Run(TimeSpan.FromSeconds(5));
        return net;
    }

    private static void AssertSucceeded(ElectionNet net, ulong seed, TimeSpan within)
    {
        net.Crash(net.Leader!);
        Assert.True(net.RunUntil(() => net.Leader is not null, within), $"seed {seed}: {net.Describe()}");
        Assert.Empty(net.Breaches);
    }
}
