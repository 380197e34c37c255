using Crux.Machines.Flock.Authority;

namespace Crux.Machines.Tests.Flock.Election;

/// <summary>Most voters are lost for good, and the operator says so.</summary>
public sealed class RefoundingStories
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 9, 3, false)]
    [InlineData(2, 9, 5, true)]
    [InlineData(3, 3, 2, false)]
    [InlineData(4, 2, 1, true)]
    public void A_flock_that_lost_most_voters_elects_again_when_the_operator_says_that_they_are_gone(ulong seed, int nodes, int lost, bool isSealed)
    {
        var (flock, gone) = Bereft(seed, nodes, lost, isSealed);
        var before = gone.Max(node => node.Machine.Election.Term);
        var lineage = gone[0].Machine.Election.Lineage;
        flock.Run(TimeSpan.FromSeconds(30));
        Assert.Null(VoterStories.LeaderOf(flock));

        Refound(flock, flock.Living.First());

        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.View.Grade == LeaderGrade.Fenced) && flock.IsAtOne(), Patience), VoterStories.Describe(flock));
        Assert.DoesNotContain(flock.Living, node => node.Machine.Election.Lineage != lineage || node.View.Token.Term <= before + (1 << 24));
        // Keys go on: the new leader says them again, in its term.
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.Keys.Generation == 1), Patience));
    }

    [Theory]
    [InlineData(5)]
    [InlineData(6)]
    public void Voters_that_come_back_after_all_neither_elect_nor_vote(ulong seed)
    {
        var (flock, gone) = Bereft(seed, 9, 5, isSealed: false);
        flock.Run(TimeSpan.FromSeconds(20));
        Refound(flock, flock.Living.First());
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock) is not null, Patience), VoterStories.Describe(flock));
        var leader = VoterStories.LeaderOf(flock)!;
        foreach (var node in gone)
            flock.Start(TestFlock.HostOf(node.Address));
        Assert.True(flock.RunUntil(() => flock.IsAtOne() && flock.Living.All(node => node.View.Leader == leader.Id), Patience), VoterStories.Describe(flock));
        // Not even when the leader dies right then.
        leader.IsDead = true;
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock) is not null && flock.IsAtOne(), Patience), VoterStories.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(20));
        Assert.Single(flock.Living, node => node.Machine.Election.IsFenced(flock.Now));
        Assert.Single(flock.Living.Select(node => (node.View.Leader, node.View.Token)).Distinct());
    }

    /// <summary>The operator was wrong: they live, and lead, beyond a cut.</summary>
    [Theory]
    [InlineData(7)]
    [InlineData(8)]
    [InlineData(9)]
    public void A_leader_of_the_former_voters_steps_down_as_soon_as_the_parts_meet(ulong seed)
    {
        var flock = new TestFlock(seed) { Loss = 0.02 };
        flock.Start(Enumerable.Range(1, 9));
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock)?.Machine.Election.Voters.Length == 5 && flock.IsAtOne(), Patience), VoterStories.Describe(flock));
        var voters = VoterStories.LeaderOf(flock)!.Machine.Election.Voters.Select(voter => voter.Id).ToList();
        var there = flock.Living.Where(node => voters.Contains(node.Id)).Take(4).ToList();
        there.ForEach(node => node.Island = 1);
        var here = flock.Living.Except(there).ToList();
        flock.Run(TimeSpan.FromSeconds(30));
        Refound(flock, here[0]);
        Assert.True(flock.RunUntil(() => here.Any(node => node.Machine.Election.IsFenced(flock.Now)) && there.Any(node => node.Machine.Election.IsFenced(flock.Now)), Patience), VoterStories.Describe(flock));
        there.ForEach(node => node.Island = 0);
        var met = flock.Now;
        Assert.True(flock.RunUntil(() => there.All(node => !node.Machine.Election.IsFenced(flock.Now)), Patience), VoterStories.Describe(flock));
        Assert.True(flock.RunUntil(flock.IsAtOne, Patience), VoterStories.Describe(flock));
        Assert.All(flock.Living, node => Assert.Contains(here, other => other.Id == node.View.Leader));
        flock.Run(TimeSpan.FromSeconds(120));
        Assert.All(flock.Living, node => Assert.Contains(here, other => other.Id == node.View.Leader));
        TestContext.Current.TestOutputHelper?.WriteLine($"at one {(flock.Now - met).TotalSeconds - 120:F1} s after the parts met");
    }

    [Fact]
    public void Where_a_leader_is_elected_or_can_be_nothing_is_begun_anew()
    {
        var flock = new TestFlock(10);
        flock.Start(Enumerable.Range(1, 5));
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock)?.Machine.Election.Voters.Length == 5, Patience), VoterStories.Describe(flock));
        var (terms, problem) = flock.Nodes[0].Machine.PlanRefounding(flock.Now);
        Assert.Null(terms);
        Assert.Contains("A leader is elected", problem, StringComparison.Ordinal);
        Assert.Contains("makes no sense", flock.Place(flock.Nodes[0], flock.Order(flock.Nodes[0], OrderKind.Refound, [1, 2, 3])), StringComparison.Ordinal);
    }

    [Fact]
    public void The_newest_refounding_is_remembered_and_told_however_many_orders_came_after_it()
    {
        var (flock, gone) = Bereft(11, 9, 5, isSealed: false);
        flock.Run(TimeSpan.FromSeconds(20));
        var node = flock.Living.First();
        Refound(flock, node);
        for (var i = 0; i < OrderBook.MaxOrders + 10; i++)
        {
            Assert.Null(flock.Place(node, flock.Order(node, OrderKind.Exclude, OrderNodes.Write([node.Id]))));
            flock.Run(TimeSpan.FromMilliseconds(300));
        }
        var back = flock.Start(TestFlock.HostOf(gone[0].Address));
        Assert.True(flock.RunUntil(() => back.Machine.Orders.Latest(OrderKind.Refound) is not null, Patience));
        Assert.All(flock.Living, other => Assert.InRange(other.Machine.OrderCount, 1, OrderBook.MaxOrders + 1));
    }

    /// <summary>Broken once: sealing forgot every order that named no uuid, and former voters who came back as the majority they were elected another leader.</summary>
    [Fact]
    public void A_refounding_outlives_the_sealing_that_follows_it()
    {
        var (flock, gone) = Bereft(12, 9, 5, isSealed: false);
        flock.Run(TimeSpan.FromSeconds(20));
        Refound(flock, flock.Living.First());
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock) is not null && flock.IsAtOne(), Patience), VoterStories.Describe(flock));
        var here = flock.Living.ToList();
        Assert.Null(flock.Seal(here[0], (uint)here.Count));
        Assert.True(flock.RunUntil(() => here.All(node => node.Machine.Sealing.Uuid != 0), Patience));
        Assert.All(here, node => Assert.NotNull(node.Machine.Orders.Latest(OrderKind.Refound)));

        var back = gone.Select(node => flock.Start(TestFlock.HostOf(node.Address))).ToList();
        Assert.True(flock.RunUntil(() => back.All(node => node.Machine.Orders.Latest(OrderKind.Refound) is not null) && flock.IsAtOne(), Patience), VoterStories.Describe(flock));
        // No longer than until whoever missed it is no voter any more is anybody quiet.
        Assert.True(flock.RunUntil(() => back.All(node => node.Machine.Election.Voters.Length > 0), Patience), VoterStories.Describe(flock));
        Assert.Single(flock.Living, node => node.Machine.Election.IsFenced(flock.Now));
        Assert.Contains(here, node => node.Id == flock.Living.First().View.Leader);
    }

    /// <summary>Its word bore no era, and so was taken for that of a leader from before.</summary>
    [Fact]
    public void Voters_of_a_later_era_are_free_at_once_when_their_leader_steps_down()
    {
        var (flock, _) = Bereft(13, 5, 3, isSealed: false);
        flock.Run(TimeSpan.FromSeconds(20));
        Refound(flock, flock.Living.First());
        flock.Run(TimeSpan.FromSeconds(20));

        Assert.True(flock.StepDown(VoterStories.LeaderOf(flock)!));

        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock) is not null, TimeSpan.FromSeconds(1)), VoterStories.Describe(flock));
    }

    internal static void Refound(TestFlock flock, TestNode at)
    {
        var (terms, problem) = at.Machine.PlanRefounding(flock.Now);
        Assert.Null(problem);
        Assert.Null(flock.Place(at, flock.Order(at, OrderKind.Refound, terms!.ToPayload())));
    }

    private static (TestFlock Flock, List<TestNode> Gone) Bereft(ulong seed, int nodes, int lost, bool isSealed)
    {
        var flock = new TestFlock(seed);
        flock.Start(Enumerable.Range(1, nodes));
        Assert.True(flock.RunUntil(() => VoterStories.LeaderOf(flock)?.Machine.Election.Voters.Length == Math.Min(nodes, 5) && flock.IsAtOne(), Patience), VoterStories.Describe(flock));
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.Keys.Generation == 1), Patience));
        if (isSealed)
        {
            Assert.Null(flock.Seal(flock.Nodes[0], (uint)nodes));
            Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.Sealing.Uuid != 0), Patience));
        }
        var voters = VoterStories.LeaderOf(flock)!.Machine.Election.Voters.Select(voter => voter.Id).ToList();
        var gone = flock.Living.Where(node => voters.Contains(node.Id)).Take(lost).ToList();
        gone.ForEach(node => node.IsDead = true);
        return (flock, gone);
    }
}
