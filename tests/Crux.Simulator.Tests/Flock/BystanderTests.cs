using Crux.Machines.Flock.Events;

namespace Crux.Simulator.Tests.Flock;

/// <summary>What befalls some of a small flock does not make the others lose each other (ADR 0046).</summary>
[Trait("Length", "Long")]
public sealed class BystanderTests
{
    private const ulong Seeds = 4;

    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(5);

    /// <summary>Of three, the deaf one's alarm was all that was needed once it had been evicted: in every seed the other two evicted each other.</summary>
    [Theory]
    [InlineData(3, 1)]
    [InlineData(5, 2)]
    public void The_alarms_of_the_deaf_go_with_them(int nodes, int deaf) => AssertOnlyTheyGo(nodes, deaf, Mishap.Deaf);

    /// <summary>Two alarms made a member count as silent, so nobody's word was waited for but theirs.</summary>
    [Theory]
    [InlineData(8, Mishap.Deaf)]
    [InlineData(12, Mishap.DeafTogether)]
    public void Two_that_accuse_all_silence_nobody(int nodes, Mishap mishap) => AssertOnlyTheyGo(nodes, 2, mishap);

    /// <summary>They had evicted all others, who took longer to ask whether that was so than they were given to refute it.</summary>
    [Theory]
    [InlineData(3, 1, Mishap.Mute)]
    [InlineData(4, 1, Mishap.CutOff)]
    [InlineData(8, 3, Mishap.CutOff)]
    public void Who_comes_back_puts_nobody_out(int nodes, int away, Mishap mishap) => AssertOnlyTheyGo(nodes, away, mishap);

    [Fact]
    public void Neither_side_of_a_split_takes_itself_for_evicted_when_it_heals()
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            using var flock = new TroubledFlock(seed, 8, 3);
            var news = new List<FlockEvent>();
            flock.World.Witness += (_, _, one) => news.Add(one);
            flock.Befall(Mishap.CutOff, flock.Troubled);
            flock.Story.Run(TimeSpan.FromSeconds(20));
            flock.Mend().UntilRest("whole", Patience);
            Assert.Empty(news.OfType<SelfEvicted>());
        }
    }

    [Theory]
    [InlineData(13, 5, 2)]
    [InlineData(224, 8, 2)]
    public void A_member_that_asks_around_first_is_given_the_time(ulong seed, int nodes, int troubled) => AssertOutlives(seed, nodes, troubled);

    [Fact]
    public void Among_few_it_asks_all() => AssertOutlives(186, 5, 2);

    [Fact]
    public void A_member_is_told_again_what_is_said_of_it() => AssertOutlives(573, 12, 4);

    [Theory]
    [InlineData(3, 1)]
    [InlineData(7, 3)]
    [InlineData(15, 7)]
    public void Mishaps_by_chance_cost_no_bystander_and_leave_no_noise(int nodes, int troubled)
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
            AssertOutlives(seed, nodes, troubled);
    }

    private static void AssertOnlyTheyGo(int nodes, int troubled, Mishap mishap)
    {
        for (var seed = 1UL; seed <= Seeds; seed++)
        {
            using var flock = new TroubledFlock(seed, nodes, troubled);
            flock.Befall(mishap, flock.Troubled);
            flock.Story.Run(TimeSpan.FromSeconds(15));
            Assert.Equal(nodes - troubled, flock.World.ViewOf(nodes - 1)!.Size);
            AssertMends(flock);
        }
    }

    private static void AssertOutlives(ulong seed, int nodes, int troubled)
    {
        using var flock = new TroubledFlock(seed, nodes, troubled);
        flock.Plague(mishaps: 6);
        AssertMends(flock);

        var sent = flock.Story.Run(TimeSpan.FromSeconds(80)).World.Report.Sent;
        flock.Story.Run(TimeSpan.FromSeconds(30));
        // Three beats from each; and of all together leases and the slow scan.
        Assert.InRange((flock.World.Report.Sent - sent) / 30.0, 3 * nodes, (4 * nodes) + 10);
    }

    private static void AssertMends(TroubledFlock flock)
    {
        flock.Mend().Run(TimeSpan.FromSeconds(7)).UntilRest("whole", Patience);
        Assert.Empty(flock.Losses);
        Assert.Empty(flock.Breaches);
    }
}
