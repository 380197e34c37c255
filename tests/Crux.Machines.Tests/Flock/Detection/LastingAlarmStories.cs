using Crux.Machines.Flock.Events;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>An alarm must not outlive its reason, nor a dead member the patience of those who are well.</summary>
[Trait("Length", "Long")]
public sealed class LastingAlarmStories
{
    /// <summary>
    /// A link that fails again and again has its two ends try each other, where being heard ends no doubt. One that ended in an alarm was told
    /// again for ever: hours later the third node left, and each held the other for dead by its own word.
    /// </summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void A_link_that_flapped_once_gets_nobody_evicted_when_somebody_leaves_later(ulong seed)
    {
        var flock = DepartureStories.Settled(3, seed);
        var (one, other, third) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2]);
        foreach (var seconds in new[] { 2.1, 2.1, 2.1, 4.5 })
        {
            flock.Filter = (from, to, _) => (from != one || to != other.Address) && (from != other || to != one.Address);
            flock.Run(TimeSpan.FromSeconds(seconds));
            flock.Filter = null;
            flock.Run(TimeSpan.FromSeconds(0.5));
        }
        flock.Run(TimeSpan.FromSeconds(20));
        Assert.True(flock.IsAtOne(), DiscoveryStories.Describe(flock));
        var since = flock.Now;
        flock.Run(TimeSpan.FromSeconds(10));
        Assert.All(flock.Nodes, node => Assert.DoesNotContain(node.Events, entry => entry.At > since && entry.News is ViewUnsettled));

        flock.Leave(third);
        flock.Run(TimeSpan.FromSeconds(10));
        Assert.All(new[] { one, other }, node => Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft left && left.Member.Id != third.Id));
    }

    /// <summary>The first alarm counted with the other observer for ten seconds, though the member had long been heard again.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Links_that_fail_one_after_the_other_do_not_add_up(ulong seed)
    {
        var flock = DepartureStories.Settled(3, seed);
        var member = flock.Nodes[0];
        foreach (var observer in flock.Nodes.Skip(1))
        {
            flock.Filter = (from, to, _) => from != member || to != observer.Address;
            flock.Run(TimeSpan.FromSeconds(3.5));
            Assert.NotEqual(0, observer.Machine.Counters.Alarms);
        }
        flock.Filter = null;
        flock.Run(TimeSpan.FromSeconds(5));
        Assert.All(flock.Nodes, node => Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft));
    }

    /// <summary>After a long stall it forgot its alarm, and so had nothing to take back: the other observer counted it on.</summary>
    [Theory]
    [InlineData(0.9)]
    [InlineData(2.0)]
    public void An_observer_that_stood_still_takes_its_alarm_back_too(double seconds)
    {
        var flock = DepartureStories.Settled(3, 1);
        var (member, first, second) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2]);
        flock.Filter = (from, to, _) => from != member || to != first.Address;
        flock.Run(TimeSpan.FromSeconds(3.5));
        first.IsFrozen = true;
        flock.Run(TimeSpan.FromSeconds(seconds));
        first.IsFrozen = false;
        flock.Run(TimeSpan.FromSeconds(0.5));
        flock.Filter = (from, to, _) => from != member || to != second.Address;
        flock.Run(TimeSpan.FromSeconds(5));
        Assert.All([first, second], observer => Assert.NotEqual(0, observer.Machine.Counters.Alarms));
        Assert.All(flock.Nodes, node => Assert.DoesNotContain(node.Events, entry => entry.News is MemberLeft));
    }

    /// <summary>Of three each has to say that another is gone. One that hardly runs says nothing of anybody, and the dead one stayed for as long as it did.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Who_dies_is_given_up_though_one_of_the_two_others_stutters(ulong seed)
    {
        var flock = DepartureStories.Settled(3, seed);
        var (stutterer, well, dead) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2]);
        dead.IsDead = true;
        for (var second = 0; second < 30 && well.View.Find(dead.Id) is not null; second += 3)
        {
            stutterer.IsFrozen = true;
            flock.Run(TimeSpan.FromSeconds(0.9));
            stutterer.IsFrozen = false;
            flock.Run(TimeSpan.FromSeconds(2.1));
        }
        Assert.Null(well.View.Find(dead.Id));
        Assert.NotNull(well.View.Find(stutterer.Id));
    }

    /// <summary>Nobody waits for the word of one that hardly judges; but where it gave it, it is one word of two.</summary>
    [Fact]
    public void One_that_stutters_gets_nobody_evicted_by_its_own_word()
    {
        var flock = DepartureStories.Settled(3, 1);
        var (stutterer, well, victim) = (flock.Nodes[0], flock.Nodes[1], flock.Nodes[2]);
        for (var second = 0; second < 60; second += 6)
        {
            if (second == 18)
                flock.Filter = (from, to, _) => (from != stutterer || to != victim.Address) && (from != victim || to != stutterer.Address);
            stutterer.IsFrozen = true;
            flock.Run(TimeSpan.FromSeconds(0.9));
            stutterer.IsFrozen = false;
            flock.Run(TimeSpan.FromSeconds(5.1));
        }
        Assert.Contains(stutterer.Events, entry => entry.News is MemberDoubted doubted && doubted.Subject == victim.Id);
        Assert.DoesNotContain(well.Events, entry => entry.News is MemberLeft);
    }

    /// <summary>A member that is to send no beats here sent forty-five a second: those of the watched were forgotten for it, and this node, hard of hearing as it seemed, judged nobody.</summary>
    [Fact]
    public void A_flood_of_beats_keeps_nobody_from_judging()
    {
        var flock = DepartureStories.Settled(20, 1);
        using var insider = new Insider(flock, flock.Nodes[0]);
        Flood(flock, insider, TimeSpan.FromSeconds(8));
        var victim = flock.Nodes[7];
        victim.IsDead = true;
        Flood(flock, insider, TimeSpan.FromSeconds(8));
        Assert.All(flock.Living.Where(node => !node.IsFrozen), node => Assert.Null(node.View.Find(victim.Id)));
    }

    private static void Flood(TestFlock flock, Insider insider, TimeSpan span)
    {
        for (var until = flock.Now + span; flock.Now < until; flock.Run(TimeSpan.FromMilliseconds(16)))
        {
            foreach (var node in flock.Living.Where(node => !node.IsFrozen))
                insider.Beat(node);
        }
    }
}
