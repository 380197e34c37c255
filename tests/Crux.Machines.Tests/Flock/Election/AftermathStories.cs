using Crux.Machines.Flock.Codec;
using Crux.Machines.Flock.Election;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>When leaders and voters have changed, the talk of it comes to an end.</summary>
public sealed class AftermathStories
{
    private static readonly TimeSpan While = TimeSpan.FromSeconds(30);

    /// <summary>The earlier one had the higher revision, and so was news to everybody each time that it came round.</summary>
    [Fact]
    public void Of_two_resignations_of_one_leader_the_earlier_does_not_go_round_for_ever()
    {
        var flock = DepartureStories.Settled(4, 1);
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock) is not null, While));
        var body = flock.Living.First(node => node != VoterStories.LeaderOf(flock));
        using var insider = new Insider(flock, body);
        var signer = flock.Signers.For((ulong)TestFlock.HostOf(body.Address));
        var later = new LeaderClaim(body.Id, body.Address, insider.RecordOf(body, 1).Salt, Term: 4, Weight: 0, Revision: 2);

        foreach (var node in flock.Living.Where(node => node != body))
            insider.Gossip(node, [later.Signed(signer), (later with { Term = 2, Revision = 4 }).Signed(signer)]);

        // Before the insider, which sends no beats, is evicted: that ends all talk of it.
        AssertFallsQuiet(flock, MessageKind.Gossip, TimeSpan.FromMilliseconds(700));
    }

    /// <summary>It asked only the voters that it knew, and none of them may say who votes.</summary>
    [Fact]
    public void A_voter_that_was_replaced_while_away_learns_it_from_a_leader_it_never_knew()
    {
        var flock = DepartureStories.Settled(12, 1);
        flock.Run(While);
        var first = VotersOf(VoterStories.LeaderOf(flock)!);
        var away = flock.Nodes.First(node => first.Contains(node.Id) && node != VoterStories.LeaderOf(flock));
        away.IsDead = true;
        flock.Run(While);
        while (VoterStories.LeaderOf(flock) is { } leader && first.Contains(leader.Id))
        {
            leader.IsDead = true;
            flock.Run(While);
        }

        foreach (var dead in flock.Nodes.Where(node => node.IsDead).ToList())
            flock.Start(TestFlock.HostOf(dead.Address));

        AssertFallsQuiet(flock, MessageKind.Canvass, While);
        VoterStories.LeaderOf(flock)!.IsDead = true;
        flock.Run(While);
        Assert.All(flock.Living, node => Assert.Equal(VotersOf(VoterStories.LeaderOf(flock)!), VotersOf(node)));
    }

    private static List<NodeId> VotersOf(TestNode node) => [.. node.Machine.Election.Voters.Select(voter => voter.Id)];

    private static void AssertFallsQuiet(TestFlock flock, MessageKind kind, TimeSpan within)
    {
        flock.Run(within);
        var before = Sent();
        flock.Run(within);
        Assert.Equal(before, Sent());

        long Sent() => flock.Living.Sum(node => node.Machine.Counters.DatagramsOf((int)kind));
    }
}
