using Crux.Machines.Flock.Election.Fenced;
using Crux.Machines.Flock.Events;
using static Crux.Machines.Tests.Flock.Election.VoterStories;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>A leader whose TCP port was closed led on, and the flock had no registry.</summary>
public sealed class SteppingDownStories
{
    private const int Seeds = 8;

    [Theory]
    [InlineData(2, 0, 1.5)]
    [InlineData(3, 0, 1.5)]
    [InlineData(40, 0, 1.5)]
    [InlineData(5, 0.2, 6)]
    public void Another_leads_and_who_stepped_down_stays_a_member_and_a_voter(int count, double loss, double seconds)
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            var flock = Led(count, seed);
            var former = LeaderOf(flock)!;
            flock.Loss = loss;

            Assert.True(flock.StepDown(former));

            Assert.Null(LeaderOf(flock));
            Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null, TimeSpan.FromSeconds(seconds)), $"seed {seed}: {Describe(flock)}");
            var heir = LeaderOf(flock)!;
            flock.Run(TimeSpan.FromSeconds(20));
            Assert.NotSame(former, heir);
            Assert.Same(heir, LeaderOf(flock));
            Assert.Contains(former.Id, heir.Machine.Election.Voters.Select(voter => voter.Id));
            Assert.Single(former.Events, it => it.News is SteppedDown);
            Assert.DoesNotContain(flock.Nodes.SelectMany(node => node.Events), it => it.News is MemberLeft);
        }
    }

    [Fact]
    public void The_lead_goes_to_each_voter_once_and_then_rests()
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            var flock = Led(5, seed);
            List<TestNode> gaveUp = [];
            while (LeaderOf(flock) is { } leader && gaveUp.Count < 9 && flock.StepDown(leader))
            {
                gaveUp.Add(leader);
                flock.Run(TimeSpan.FromSeconds(20));
            }

            Assert.Equal((5, 5), (gaveUp.Count, gaveUp.Distinct().Count()));
            Assert.NotNull(LeaderOf(flock));
            if (seed > 1)
                continue;
            flock.Run(ElectionRules.ReluctantSpell);
            Assert.True(flock.StepDown(LeaderOf(flock)!));
        }
    }

    /// <summary>The others are still promised to it then, and would elect it again at once.</summary>
    [Fact]
    public void Another_leads_though_nobody_heard_it_step_down()
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            var flock = Led(3, seed);
            var former = LeaderOf(flock)!;
            flock.Loss = 1;
            Assert.True(flock.StepDown(former));
            flock.Loss = 0;

            Assert.True(flock.RunUntil(() => LeaderOf(flock) is not null, TimeSpan.FromSeconds(10)), $"seed {seed}: {Describe(flock)}");
            Assert.NotSame(former, LeaderOf(flock));
        }
    }

    /// <summary>Each of its canvasses had the reluctant wait anew.</summary>
    [Fact]
    public void A_voter_whose_disk_hangs_does_not_keep_those_who_stepped_down_from_standing()
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            var net = ElectionNet.Founded(seed, 3, out _);
            net.Run(TimeSpan.FromSeconds(5));
            var first = net.Leader!;
            net.HandOver(first);
            net.Run(TimeSpan.FromSeconds(20));
            var second = net.Leader!;
            net.Nodes.Single(node => node != first && node != second).DiskDelay = TimeSpan.FromHours(1);
            net.HandOver(second);

            Assert.Null(net.Leader);
            Assert.True(net.RunUntil(() => net.Leader is not null, TimeSpan.FromSeconds(20)), $"seed {seed}: {net.Describe()}");
        }
    }

    [Fact]
    public void Who_does_not_lead_or_has_no_heir_goes_on_as_before()
    {
        var flock = Led(3, seed: 1);
        Assert.False(flock.StepDown(flock.Nodes.First(node => node != LeaderOf(flock))));

        var alone = Led(1, seed: 1);
        Assert.False(alone.StepDown(alone.Nodes[0]));
        Assert.NotNull(LeaderOf(alone));
    }

    private static TestFlock Led(int count, ulong seed)
    {
        var flock = DepartureStories.Settled(count, seed);
        flock.Run(TimeSpan.FromSeconds(10));
        return flock;
    }
}
