using Crux.Machines.Flock.Events;

namespace Crux.Simulator.Tests.Flock;

public sealed class CrashTests
{
    /// <summary>Silence window, probes, alarms and the spreading of the cut, with room for loss.</summary>
    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(8);

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    [Fact]
    public void A_crashed_node_is_gone_from_every_view_in_bound()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, 16, 0.01);
            var victim = (story.Leader + 5) % 16;
            var leader = story.Leader;
            story.Crash(victim).UntilRest("a crash removed", Bound).StaysAtRest(TimeSpan.FromSeconds(5));
            Assert.Equal(leader, story.Leader);
        }
    }

    [Fact]
    public void A_crashed_leader_is_followed_by_one_successor()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, 5, 0.01);
            var leader = story.Leader;
            story.Crash(leader).UntilRest("a leader replaced", Bound).StaysAtRest(TimeSpan.FromSeconds(5));
            Assert.NotEqual(leader, story.Leader);
        }
    }

    [Theory]
    [InlineData(1, 0.01)]
    [InlineData(2, 0.20)]
    public void Five_of_a_hundred_at_once_the_leader_among_them_are_gone_in_bound(ulong seed, double loss)
    {
        using var story = Started(seed, 100, loss);
        var leader = story.Leader;
        int[] victims = [leader, (leader + 1) % 100, (leader + 20) % 100, (leader + 40) % 100, (leader + 60) % 100];
        story.Crash(victims).UntilRest("five crashes removed", loss > 0.1 ? 2 * Bound : Bound).StaysAtRest(TimeSpan.FromSeconds(10));
        TestContext.Current.SendDiagnosticMessage(story.ToString());
    }

    [Fact]
    public void Two_left_of_three_agree()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, 3, 0);
            story.Crash(story.Leader).UntilRest("a leader replaced", Bound).Crash(story.Leader).UntilRest("the last one leads itself", Bound);
        }
    }

    [Fact]
    public void A_node_that_leaves_in_order_is_gone_at_once()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, 16, 0.01);
            story.Leave(story.Leader).Until("its goodbye heard", () => Enumerable.Range(0, 16).Select(story.World.ViewOf).FirstOrDefault(view => view?.Members.Length == 16) is null ? null : "somebody still lists it", TimeSpan.FromSeconds(1))
                .UntilRest("one view", Bound);
        }
    }

    [Fact]
    public void A_node_that_comes_back_at_once_is_taken_in_again_in_a_new_life()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, 16, 0.01);
            var victim = (int)(seed % 16);
            var before = story.World.ViewOf((victim + 1) % 16)!.Find(story.World.IdOf(victim))!.Incarnation;
            story.Crash(victim).Run(TimeSpan.FromMilliseconds(200)).PowerOn(TimeSpan.FromMilliseconds(1), victim).UntilRest("a restart seen", Patience).StaysAtRest(TimeSpan.FromSeconds(20));
            Assert.True(story.World.ViewOf((victim + 1) % 16)!.Find(story.World.IdOf(victim))!.Incarnation > before);
        }
    }

    [Fact]
    public void A_node_that_comes_back_after_its_eviction_is_taken_in_again()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, 5, 0.01);
            var victim = (int)(seed % 5);
            story.Crash(victim).UntilRest("a crash removed", Bound).PowerOn(TimeSpan.FromMilliseconds(1), victim).UntilRest("a return", Patience).StaysAtRest(TimeSpan.FromSeconds(20));
        }
    }

    [Theory]
    [InlineData(5)]
    [InlineData(16)]
    public void A_power_cycle_of_all_comes_back_by_itself(int nodes)
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(20); seed++)
        {
            using var story = Started(seed, nodes, 0.01);
            story.CrashAll().Run(TimeSpan.FromSeconds(seed % 3)).PowerOn(over: TimeSpan.FromSeconds(1)).UntilRest("the flock again", Patience).StaysAtRest(TimeSpan.FromSeconds(20));
        }
    }

    [Fact]
    public void A_hundred_nodes_survive_a_power_cycle()
    {
        using var story = Started(9, 100, 0.01);
        story.CrashAll().PowerOn(over: TimeSpan.FromSeconds(2)).UntilRest("the flock again", Patience).StaysAtRest(TimeSpan.FromSeconds(20));
        TestContext.Current.SendDiagnosticMessage(story.ToString());
    }

    /// <summary>Broken once: 4.4 s, since three probes went alone though there was nobody to spare, and answers were waited for longer than two outages last.</summary>
    [Fact]
    public void One_of_two_is_gone_within_four_seconds()
    {
        for (var seed = 1UL; seed <= Sweep.Seeds(10); seed++)
        {
            using var story = Started(seed, 2, 0);
            story.Run(TimeSpan.FromSeconds(seed * 0.037)).Crash(1).Until("a crash known", () => Holders(story, 2, 1), TimeSpan.FromSeconds(4));
        }
    }

    /// <summary>Broken once: 3.9 s, half a second of it for others that might have died too, though everybody had just been asked.</summary>
    [Theory]
    [InlineData(0, 3.0)]
    [InlineData(0.2, 4.0)]
    public void A_crash_in_sixty_is_known_as_soon_as_it_is_sure(double loss, double seconds)
    {
        for (var seed = 1UL; seed <= 3; seed++)
        {
            using var story = Settled(seed, 60, loss);
            story.Crash(7).Until("a crash known", () => Holders(story, 60, 59), TimeSpan.FromSeconds(seconds));
        }
    }

    /// <summary>Broken once, in seed 2: the three that got the beats of one died with it, so it was missed only when they were gone, after 7.1 s.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(16)]
    public void Those_that_watched_one_that_died_may_die_with_it(ulong seed)
    {
        using var story = Settled(seed, 60, 0);
        var dead = SomeOf(60, 10, seed);
        var changes = new HashSet<(int, TimeSpan)>();
        story.World.Witness = (at, node, news) =>
        {
            if (news is MemberLeft)
                changes.Add((node, at));
        };
        story.Crash(dead).Until("ten crashes known", () => Holders(story, 60, 50), TimeSpan.FromSeconds(5));
        Assert.All(changes.CountBy(change => change.Item1), node => Assert.Equal(1, node.Value));
    }

    /// <summary>Broken once: 23 changes of the view and 8 s, since each was proved for itself, by observers of whom half had died too.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    public void Half_of_sixty_at_once_are_out_of_reach_in_a_few_changes(ulong seed)
    {
        using var story = Settled(seed, 60, 0);
        var dead = SomeOf(60, 30, seed);
        var changes = new HashSet<(int, TimeSpan)>();
        story.World.Witness = (at, node, news) =>
        {
            if (news is MemberChanged or MemberLeft)
                changes.Add((node, at));
        };
        story.Crash(dead).Until("half out of reach", () =>
            Enumerable.Range(0, 60).Select(story.World.ViewOf).FirstOrDefault(view => view?.Members.Count(member => member.Status == MemberStatus.Alive) is not (null or 30)) is null
                ? null : "somebody still counts on one", TimeSpan.FromSeconds(5));
        Assert.All(changes.CountBy(change => change.Item1), node => Assert.InRange(node.Value, 1, 4));
        Assert.All(Enumerable.Range(0, 60).Select(story.World.ViewOf).OfType<GroupSnapshot>(), view => Assert.Equal(60, view.Members.Length));
    }

    private static string? Holders(Scenario story, int nodes, int size) =>
        Enumerable.Range(0, nodes).Select(story.World.DigestOf).FirstOrDefault(digest => digest is not null && digest.Value.Size != size) is null ? null : "somebody still lists it";

    private static SortedSet<int> SomeOf(int nodes, int count, ulong seed)
    {
        var (random, some) = (new Machines.SeededRandom(seed), new SortedSet<int>());
        while (some.Count < count)
            some.Add((int)(random.NextDouble() * nodes));
        return some;
    }

    private static Scenario Settled(ulong seed, int nodes, double loss)
    {
        var story = Scenario.Of(seed, nodes, new() { Loss = loss });
        story.World.StartSettled();
        return story.Run(TimeSpan.FromSeconds(8));
    }

    private static Scenario Started(ulong seed, int nodes, double loss) =>
        Scenario.Of(seed, nodes, new() { Loss = loss }).PowerOn(over: TimeSpan.FromSeconds(0.5)).UntilRest("one view", Patience).Run(TimeSpan.FromSeconds(5));
}
