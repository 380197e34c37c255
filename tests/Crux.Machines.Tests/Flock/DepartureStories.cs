using Crux.Machines.Flock;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock;

[Trait("Length", "Long")]
public sealed class DepartureStories
{
    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(9)]
    [InlineData(16)]
    [InlineData(40)]
    public void A_crash_is_known_to_all_within_four_and_a_half_seconds(int count)
    {
        for (var seed = 1UL; seed <= 3; seed++)
        {
            var flock = Settled(count, seed);
            var victim = flock.Nodes[(int)(seed % (ulong)count)];
            victim.IsDead = true;
            var crashed = flock.Now;
            Assert.True(flock.RunUntil(() => flock.Living.All(node => node.View.Find(victim.Id) is null), TimeSpan.FromSeconds(8)), DiscoveryStories.Describe(flock));
            var known = flock.Now - crashed;
            TestContext.Current.TestOutputHelper?.WriteLine($"n={count} seed={seed} known={known.TotalSeconds:F2}");
            Assert.True(known <= TimeSpan.FromSeconds(4.5), $"seed {seed}: known after {known}");
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(4)), DiscoveryStories.Describe(flock));
            Assert.All(flock.Living, node => Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft left && left.Member.Id != victim.Id));
        }
    }

    [Theory]
    [InlineData(3, 2)]
    [InlineData(5, 3)]
    [InlineData(8, 5)]
    [InlineData(12, 6)]
    [InlineData(40, 8)]
    public void Several_that_crash_at_once_are_all_evicted(int count, int victims)
    {
        for (var seed = 1UL; seed <= 3; seed++)
        {
            var flock = Settled(count, seed);
            foreach (var victim in flock.Nodes.Take(victims))
                victim.IsDead = true;
            var crashed = flock.Now;
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(10)), DiscoveryStories.Describe(flock));
            TestContext.Current.TestOutputHelper?.WriteLine($"n={count} victims={victims} seed={seed} at one={(flock.Now - crashed).TotalSeconds:F2}");
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(30)]
    public void Who_says_goodbye_is_gone_at_once(int count)
    {
        var flock = Settled(count, 1);
        var leaver = flock.Nodes[1];
        flock.Leave(leaver);
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.View.Find(leaver.Id) is null), TimeSpan.FromMilliseconds(300)));
        Assert.All(flock.Living, node => Assert.Contains(node.Events, entry => entry.News is MemberLeft { Why: Departure.Left } left && left.Member.Id == leaver.Id));
    }

    /// <summary>In a flock of thousands hardly anybody has the leaver's key, and its goodbye was worth nothing: it was searched for as if it had crashed.</summary>
    [Fact]
    public void Who_says_goodbye_to_those_who_lack_its_key_has_left_and_not_died()
    {
        var flock = new TestFlock(1) { Options = new FlockOptions { Ranges = [TestFlock.Range], AcquaintedMembers = 4 } };
        flock.Start(Enumerable.Range(1, 40));
        Assert.True(flock.RunUntil(flock.IsAtOneInNumber, TimeSpan.FromSeconds(20)), DiscoveryStories.Describe(flock));
        var leaver = flock.Nodes[7];
        flock.Filter = (from, to, _) => from != leaver || flock.Living.First(node => node.Address == to).Machine.State.View.BlobOf(leaver.Address) is null;
        flock.Leave(leaver);
        flock.Filter = null;
        Assert.True(flock.RunUntil(() => flock.Living.All(node => node.Machine.State.View.TryGet(leaver.Address, out var record) && record.Status == RecordStatus.Left), TimeSpan.FromSeconds(5)), string.Join(", ", flock.Living.Select(node => node.Machine.State.View.TryGet(leaver.Address, out var record) ? record.Status.ToString() : "none")));
    }

    /// <summary>
    /// Two that can't reach each other, and both know the third: neither view ever settled, so whoever of the two led first led nobody, and there was no registry.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    [InlineData(5)]
    [InlineData(6)]
    public void One_link_that_never_works_keeps_no_flock_from_electing(ulong seed)
    {
        var flock = new TestFlock(seed);
        var nodes = flock.Start(Enumerable.Range(1, 3));
        flock.Filter = (from, to, _) => (from != nodes[0] || to != nodes[1].Address) && (from != nodes[1] || to != nodes[0].Address);
        Assert.True(flock.RunUntil(() => flock.Nodes.TrueForAll(node => node.Machine.Fence is not null), TimeSpan.FromSeconds(40)), DiscoveryStories.Describe(flock));
        var since = flock.Now;
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.All(flock.Nodes, node => Assert.Equal(3, node.View.Members.Length));
        // They ask the third one's opinion now and then.
        Assert.All(flock.Nodes, node => Assert.InRange(node.Events.Count(entry => entry.At > since && entry.News is ViewUnsettled), 0, 60));
        Assert.All(flock.Nodes, node => Assert.NotNull(node.Machine.Fence));
    }

    /// <summary>
    /// Most of a flock left while one node was cut off, for longer than their ends are remembered. It came back with all of them as unreachable, and
    /// those present were no majority of that: nobody evicted them, nor any that died later.
    /// </summary>
    [Theory]
    [InlineData(1, true)]
    [InlineData(2, true)]
    [InlineData(1, false)]
    [InlineData(2, false)]
    [InlineData(3, false)]
    public void Who_comes_back_after_long_brings_nobody_back_that_left_meanwhile(ulong seed, bool areRemembered)
    {
        var flock = new TestFlock(seed) { Options = new FlockOptions { Ranges = [TestFlock.Range], TombstoneLife = TimeSpan.FromSeconds(5) } };
        flock.Start(Enumerable.Range(1, 30));
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(10)), DiscoveryStories.Describe(flock));
        flock.Run(TimeSpan.FromSeconds(2));
        var lone = flock.Nodes[4];
        lone.Island = 1;
        Assert.True(flock.RunUntil(() => lone.Machine.State.View.ReachableCount == 1, TimeSpan.FromSeconds(20)), DiscoveryStories.Describe(flock));
        foreach (var node in flock.Nodes.Skip(10).ToList())
            flock.Leave(node);
        flock.Run(TimeSpan.FromSeconds(10));
        // Epitaphs end with the process that kept them.
        foreach (var node in areRemembered ? [] : flock.Living.Except([lone]).ToList())
        {
            flock.Leave(node);
            flock.Start(TestFlock.HostOf(node.Address));
            flock.Run(TimeSpan.FromSeconds(3));
        }
        lone.Island = 0;
        var wait = areRemembered ? TimeSpan.Zero : flock.Options.UnreachableLife;
        Assert.True(flock.RunUntil(flock.IsAtOne, wait + TimeSpan.FromSeconds(15)), DiscoveryStories.Describe(flock));
    }

    /// <summary>Two racks could not hear each other, the third one heard both, and evicted both: neither's silence was waited for, and each one's word on the other counted.</summary>
    [Theory]
    [InlineData(1, 15)]
    [InlineData(2, 15)]
    [InlineData(3, 12)]
    public void A_dead_link_between_two_racks_ends_nobody_whom_the_third_one_hears(ulong seed, int count)
    {
        var flock = Settled(count, seed);
        int RackOf(NetAddress address) => (TestFlock.HostOf(address) - 1) / (count / 3);
        flock.Filter = (from, to, _) => RackOf(from.Address) + RackOf(to) != 1 || RackOf(from.Address) == RackOf(to);
        flock.Run(TimeSpan.FromSeconds(60));
        Assert.All(flock.Nodes.Where(node => RackOf(node.Address) == 2), node =>
        {
            Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft);
            Assert.Equal(count, node.Alive);
        });
    }

    /// <summary>A switch that failed again and again had each evict all others each time, and then all had to prove for minutes that they were well, to nobody.</summary>
    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 5)]
    [InlineData(3, 12)]
    public void Whom_a_switch_parted_again_and_again_are_at_one_soon_each_time(ulong seed, int count)
    {
        var flock = Settled(count, seed);
        for (var times = 0; times < 4; times++)
        {
            for (var i = 0; i < count; i++)
                flock.Nodes[i].Island = i;
            flock.Run(TimeSpan.FromSeconds(12));
            flock.Nodes.ForEach(node => node.Island = 0);
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(15)), $"time {times}: {DiscoveryStories.Describe(flock)}");
        }
    }

    [Fact]
    public void A_frozen_node_that_wakes_judges_nobody_and_comes_back()
    {
        var flock = Settled(5, 1);
        var sleeper = flock.Nodes[2];
        sleeper.IsFrozen = true;
        Assert.True(flock.RunUntil(() => flock.Nodes.Except([sleeper]).All(node => node.View.Find(sleeper.Id) is null), TimeSpan.FromSeconds(5)));
        flock.Run(TimeSpan.FromSeconds(10));
        sleeper.IsFrozen = false;
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(6)), DiscoveryStories.Describe(flock));
        Assert.Contains(sleeper.Events, entry => entry.News is SelfStalled);
        Assert.DoesNotContain(sleeper.Events, entry => entry.News is MemberLeft);
        Assert.True(sleeper.View.Find(sleeper.Id)!.Incarnation > 1);
    }

    [Fact]
    public void A_deaf_node_gets_nobody_evicted_but_in_its_own_view()
    {
        var flock = Settled(6, 3);
        flock.Nodes[0].IsDeaf = true;
        flock.Run(TimeSpan.FromSeconds(15));
        foreach (var node in flock.Nodes.Skip(1))
            Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft left && left.Member.Id != flock.Nodes[0].Id);
    }

    [Theory]
    [InlineData(0.05)]
    [InlineData(0.2)]
    public void Loss_evicts_nobody(double loss)
    {
        for (var seed = 1UL; seed <= 4; seed++)
        {
            var flock = Settled(seed == 1 ? 2 : seed == 2 ? 3 : 20, seed);
            flock.Loss = loss;
            flock.Run(TimeSpan.FromSeconds(60));
            Assert.All(flock.Nodes, node => Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft));
            flock.Loss = 0;
            Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(5)), DiscoveryStories.Describe(flock));
        }
    }

    internal static TestFlock Settled(int count, ulong seed)
    {
        var flock = new TestFlock(seed);
        flock.Start(Enumerable.Range(1, count));
        Assert.True(flock.RunUntil(flock.IsAtOne, TimeSpan.FromSeconds(10)), DiscoveryStories.Describe(flock));
        // Until all have heard beats of all that they watch.
        flock.Run(TimeSpan.FromSeconds(2));
        return flock;
    }
}
