using Crux.Machines.Flock.Detection;
using Crux.Machines.Flock.Events;
using Crux.Machines.Flock.Membership;

namespace Crux.Machines.Tests.Flock.Detection;

/// <summary>Who has seen a link fail asks for longer, and nobody else does (ADR 0072).</summary>
[Trait("Length", "Long")]
public sealed class WarinessStories
{
    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(1.6);

    private readonly TestFlock _flock = DepartureStories.Settled(4, 1);

    private TestNode Member => _flock.Nodes[0];

    private TestNode Observer => _flock.Nodes[1];

    [Fact]
    public void An_outage_of_the_way_back_is_remembered_for_ten_minutes()
    {
        Lose(Outage, (from, to) => from == Member && to == Observer.Address);
        _flock.Run(TimeSpan.FromMinutes(9.9));
        Assert.Equal([null, Member.Address, null, null], _flock.Nodes.Select(node => OutageOf(node)?.From));
        _flock.Run(TimeSpan.FromMinutes(0.2));
        Assert.Null(OutageOf(Observer));
    }

    [Fact]
    public void Its_own_deafness_makes_no_observer_wary()
    {
        Lose(Outage * 1.8, (_, to) => to == Observer.Address);
        AssertDoubtedAndNotWary();
    }

    [Fact]
    public void Nor_does_a_link_that_fails_both_ways_at_once()
    {
        Lose(Outage, (from, to) => (from == Member && to == Observer.Address) || (from == Observer && to == Member.Address));
        AssertDoubtedAndNotWary();
    }

    /// <summary>Broken once, by seed 71 of rest-bursts: a deaf member still counted probes that the asker had forgotten, and so seemed to have answered.</summary>
    [Fact]
    public void Nor_does_the_count_of_a_member_that_it_does_not_watch()
    {
        var flock = DepartureStories.Settled(30, 1);
        var dead = flock.Nodes[0];
        var asker = flock.Nodes.Skip(1).First(node => Watches(node, dead));
        var strangers = flock.Nodes.Where(node => node != asker && Watches(node, dead) && !Watches(asker, node)).ToHashSet();
        Assert.NotEmpty(strangers);
        // It will ask those for a sign, as the dead one's other observers.
        dead.IsDead = true;
        flock.Filter = (from, to, _) => to != asker.Address || !strangers.Contains(from);
        flock.Run(TimeSpan.FromSeconds(2));
        flock.Filter = null;
        flock.Run(TimeSpan.FromSeconds(1));
        Assert.Null(asker.Machine.ConditionAt(flock.Now).Outage);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 0)]
    public void A_wary_observer_bears_a_silence_on_which_another_alarms(bool sawOutage, int alarms)
    {
        Lose(Outage, (from, to) => sawOutage && from == Member && to == Observer.Address);
        _flock.Run(TimeSpan.FromSeconds(15));
        Lose(TimeSpan.FromSeconds(3.5), (from, to) => from == Member && to == Observer.Address);
        Assert.Equal(alarms, Observer.Machine.Counters.Alarms);
    }

    [Fact]
    public void Wary_observers_evict_a_dead_member_within_five_seconds()
    {
        Lose(Outage * 1.2, (from, _) => from == Member);
        _flock.Run(TimeSpan.FromSeconds(15));
        Member.IsDead = true;
        Assert.All(_flock.Living, node => Assert.NotNull(OutageOf(node)));
        _flock.Run(TimeSpan.FromSeconds(5));
        Assert.All(_flock.Living, node => Assert.Null(node.View.Find(Member.Id)));
    }

    private static bool Watches(TestNode observer, TestNode subject) => observer.Machine.State.View.FindMet(subject.Address) is { Rank: not Slot.NotObserved };

    private LinkOutage? OutageOf(TestNode node) => node.Machine.ConditionAt(_flock.Now).Outage;

    private void Lose(TimeSpan span, Func<TestNode, NetAddress, bool> isLost)
    {
        _flock.Filter = (from, to, _) => !isLost(from, to);
        _flock.Run(span);
        _flock.Filter = null;
    }

    private void AssertDoubtedAndNotWary()
    {
        _flock.Run(TimeSpan.FromSeconds(1));
        Assert.Contains(_flock.Nodes.SelectMany(node => node.Events), entry => entry.News is MemberDoubted);
        Assert.All(_flock.Nodes, node => Assert.Null(OutageOf(node)));
    }
}
