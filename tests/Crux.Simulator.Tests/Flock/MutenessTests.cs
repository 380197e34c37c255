using Crux.Machines;
using Crux.Machines.Flock.Events;

namespace Crux.Simulator.Tests.Flock;

/// <summary>Members that hear well, and of whose own datagrams few arrive.</summary>
[Trait("Length", "Long")]
public sealed class MutenessTests
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private readonly List<(int Node, FlockEvent News)> _news = [];

    /// <summary>Seed 4 of three and seed 8 of twenty stayed for good: their loss made their observers too patient to try them.</summary>
    [Theory]
    [InlineData(4, 3, 0.8)]
    [InlineData(8, 20, 0.8)]
    [InlineData(1, 40, 0.9)]
    public void It_goes_is_told_why_and_stays_out_until_it_is_well(ulong seed, int nodes, double loss) => GoesAndComesBack(seed, nodes, loss);

    /// <summary>Members call on one that is out, and that was counted as answers to its hellos: after a rest of 16 s it had enough of them.</summary>
    [Fact]
    public void Calls_that_it_did_not_ask_for_prove_nothing() => GoesAndComesBack(seed: 5, nodes: 20, loss: 0.8);

    /// <summary>No handshake told it that it was out, so it evicted all others and led itself.</summary>
    [Fact]
    public void One_that_hardly_gets_a_handshake_through_learns_of_its_end_too() => GoesAndComesBack(seed: 1, nodes: 3, loss: 0.97);

    [Fact]
    public void A_mute_leader_gets_a_successor()
    {
        using var story = Settled(1, 5);
        var leader = story.Leader;
        story.World.SetLoss(leader, 0, 0.8);
        story.Run(Minute);
        var followed = Enumerable.Range(0, 5).Where(node => node != leader).Select(node => story.World.DigestOf(node)!.Value.Leader).Distinct();
        Assert.NotEqual(story.World.IdOf(leader), Assert.NotNull(Assert.Single(followed)));
    }

    /// <summary>To them those who are well seem deaf, and their two words are enough. Of three, both others are on trial and no control is left.</summary>
    [Theory]
    [InlineData(2, 4)]
    [InlineData(3, 4)]
    [InlineData(1, 3)]
    public void Two_evict_nobody_who_is_well(ulong seed, int nodes)
    {
        using var story = Settled(seed, nodes);
        story.World.SetLoss(0, 0, 0.8);
        story.World.SetLoss(1, 0, 0.8);
        story.Run(Minute);
        Assert.DoesNotContain(_news, one => one.News is MemberLeft left && story.World.IndexOf(left.Member.Id) >= 2);
    }

    [Theory]
    [InlineData(3, 1)]
    [InlineData(20, 1)]
    [InlineData(20, 0.8)]
    [InlineData(20, 0.4)]
    public void Who_loses_40_percent_of_any_four_seconds_stays(int nodes, double lossInBad)
    {
        using var story = Settled(1, nodes, loss: 0);
        var bad = TimeSpan.FromSeconds(1.6 / lossInBad);
        for (var round = 0; round < 30; round++)
        {
            story.World.SetLoss(0, 0, lossInBad);
            story.Run(bad).World.SetLoss(0, 0, 0);
            story.Run(TimeSpan.FromSeconds(4) - bad);
        }
        Assert.DoesNotContain(_news, one => one.News is MemberLeft);
    }

    /// <summary>The other end calls it mute, over and over.</summary>
    [Fact]
    public void One_bad_link_evicts_nobody()
    {
        using var story = Settled(1, 4);
        var random = new SeededRandom(1);
        story.World.Wire.Swallows = (from, to) => from == 0 && to == 1 && random.NextDouble() < 0.9;
        story.Run(Minute);
        Assert.NotEqual(0, story.World.CountersOf(1)!.Alarms);
        Assert.DoesNotContain(_news, one => one.News is MemberLeft);
    }

    private void GoesAndComesBack(ulong seed, int nodes, double loss)
    {
        using var story = Settled(seed, nodes);
        story.World.SetLoss(0, 0, loss);
        story.Until("it is gone", () => _news.Count(one => one.News is MemberLeft) < nodes - 1 ? "it is still there" : null, TimeSpan.FromSeconds(40)).Run(3 * Minute);
        Assert.All(_news.Select(one => one.News).OfType<MemberLeft>(), left => Assert.Equal(story.World.IdOf(0), left.Member.Id));
        Assert.DoesNotContain(_news, one => one.News is MemberJoined);
        Assert.Contains(_news, one => one is (0, SelfEvicted { IsMute: true }));
        story.World.SetLoss(0, 0, 0);
        story.UntilRest("it is back", Minute);
    }

    private Scenario Settled(ulong seed, int nodes, double loss = 0.01)
    {
        var story = Scenario.Of(new SimulationOptions { Seed = seed, Network = new() { Loss = loss } }, nodes);
        story.World.StartSettled();
        story.Run(TimeSpan.FromSeconds(30)).World.Witness = (_, node, news) => _news.Add((node, news));
        return story;
    }
}
