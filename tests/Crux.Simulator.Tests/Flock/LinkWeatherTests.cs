using Crux.Machines.Flock.Events;
using Crux.Simulator.Network;

namespace Crux.Simulator.Tests.Flock;

/// <summary>Each way of each link has outages of its own: of 1.6 s at most, and 2.4 s apart at least (ADR 0072).</summary>
[Trait("Length", "Long")]
public sealed class LinkWeatherTests
{
    private const double Worst = 2.4;

    /// <summary>The number of that kind of message.</summary>
    private const int Verdicts = 38;

    private readonly List<(TimeSpan At, int Node, int Member, bool IsEvicted)> _losses = [];

    /// <summary>Broken once, by each of these: two observers met an outage there and one back at the same time.</summary>
    [Theory]
    [InlineData(86)]
    [InlineData(224)]
    [InlineData(310)]
    public void Four_keep_each_other_and_soon_raise_no_alarm_at_all(ulong seed)
    {
        using var story = InWeather(seed, 4, Worst, calm: 20).Run(TimeSpan.FromSeconds(40));
        var alarms = Alarms(story);
        story.Run(TimeSpan.FromSeconds(60));
        Assert.Empty(_losses);
        Assert.Equal(alarms, Alarms(story));
    }

    /// <summary>Broken once: surveys found a quarter silent, so the dead one was kept as unreachable, and some who were well with it.</summary>
    [Fact]
    public void A_crash_is_not_taken_for_a_split()
    {
        using var story = InWeather(5, 24, Worst).Run(TimeSpan.FromSeconds(15)).Crash(0).Run(TimeSpan.FromSeconds(10));
        Assert.Equal(Enumerable.Repeat((0, true), 23), _losses.Select(loss => (loss.Member, loss.IsEvicted)));
    }

    /// <summary>A survey from before the split was believed, and verdicts went out on those beyond it.</summary>
    [Theory]
    [InlineData(2)]
    [InlineData(7)]
    public void A_split_is_not_taken_for_crashes(ulong seed)
    {
        using var story = InWeather(seed, 24, good: 10).Run(TimeSpan.FromSeconds(25)).Partition(12).Run(TimeSpan.FromSeconds(8));
        Assert.Equal(24 * 12, _losses.Where(loss => loss.Node < 12 != loss.Member < 12).DistinctBy(loss => (loss.Node, loss.Member)).Count());
        Assert.DoesNotContain(_losses, loss => loss.IsEvicted);
        Assert.Equal(0, story.World.Nodes.Sum(node => node.Machine!.Counters.DatagramsOf(Verdicts)));
    }

    [Fact]
    public void Those_who_die_together_after_such_weather_go_in_one_change()
    {
        using var story = InWeather(1, 80, good: 20).Run(TimeSpan.FromSeconds(30)).Network(_ => new()).Run(TimeSpan.FromSeconds(15));
        story.Crash(0, 1, 2, 3).Run(TimeSpan.FromSeconds(7));
        Assert.Equal(Enumerable.Repeat(4, 76), _losses.CountBy(loss => (loss.Node, loss.At)).Select(change => change.Value));
    }

    /// <summary>What FalseEvictionBound assumes: of the outages on the three links by which it gets beats, an observer notices a tenth at least.</summary>
    [Theory]
    [InlineData(Worst, 1.6)]
    [InlineData(90, 1.6)]
    [InlineData(90, 0.9)]
    public void Outages_are_noticed(double good, double bad)
    {
        const int nodes = 30;
        using var story = InWeather(1, nodes, good, bad: bad).Run(TimeSpan.FromSeconds(2 * (good + bad)));
        Assert.InRange(nodes - Wary(story), 0, nodes * Math.Exp(-0.1 * 3 * 2));
    }

    [Fact]
    public void A_member_that_stood_still_and_answers_in_order_makes_nobody_wary()
    {
        using var story = Scenario.Of(1, 5, new() { Jitter = TimeSpan.Zero });
        story.World.StartSettled();
        story.Run(TimeSpan.FromSeconds(10)).Pause(0, TimeSpan.FromSeconds(1.6)).Run(TimeSpan.FromSeconds(5));
        Assert.NotEqual(0, story.World.CountersOf(1)!.Doubts);
        Assert.Equal(0, Wary(story));
    }

    private static int Wary(Scenario story) => story.World.Nodes.Count(node => node.Machine!.ConditionAt(node.ClockAt(story.World.Now.Ticks)).Outage is not null);

    private static long Alarms(Scenario story) => story.World.Nodes.Sum(node => node.Machine!.Counters.Alarms);

    private Scenario InWeather(ulong seed, int nodes, double good, double calm = 10, double bad = 1.6)
    {
        var story = Scenario.Of(new SimulationOptions { Seed = seed, KeepsGoing = true }, nodes);
        story.World.StartSettled();
        story.World.Witness = (at, node, news) =>
        {
            if (news switch { MemberLeft left => left.Member, MemberChanged { Is.Status: MemberStatus.Unreachable } changed => changed.Is, _ => null } is { } lost)
                _losses.Add((at, node, story.World.IndexOf(lost.Id), news is MemberLeft));
        };
        var outage = TimeSpan.FromSeconds(bad);
        var weather = new BurstLoss(TimeSpan.FromSeconds(good), outage) { LeastGood = TimeSpan.FromSeconds(Worst), LongestBad = outage, PerLink = true };
        return story.Run(TimeSpan.FromSeconds(calm)).Network(_ => new() { Burst = weather });
    }
}
