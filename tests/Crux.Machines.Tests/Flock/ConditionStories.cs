using Crux.Machines.Flock;
using Crux.Machines.Tests.Flock.Detection;

namespace Crux.Machines.Tests.Flock;

/// <summary>What a member can tell of its own ailments.</summary>
public sealed class ConditionStories
{
    [Fact]
    public void One_that_stutters_tells_of_its_pace_for_half_a_minute_and_of_its_stalls_for_two()
    {
        var flock = DepartureStories.Settled(3, 1);
        var (slow, well) = (flock.Nodes[0], flock.Nodes[1]);
        flock.Run(TimeSpan.FromSeconds(3));
        StutterStories.Stutter(flock, 0.9, 3, seconds: 21, [slow]);

        Assert.True(Of(flock, slow).Lags);
        Assert.Equal(7, Of(flock, slow).Stalls.Count);
        Assert.All(Of(flock, slow).Stalls, stall => Assert.InRange(stall.Length.TotalSeconds, 0.56, 0.9));
        Assert.Equal((false, 0), (Of(flock, well).Lags, Of(flock, well).Stalls.Count));
        flock.Run(TimeSpan.FromSeconds(28));
        Assert.Equal((false, 7), (Of(flock, slow).Lags, Of(flock, slow).Stalls.Count));
        flock.Run(TimeSpan.FromSeconds(90));
        Assert.Empty(Of(flock, slow).Stalls);
    }

    [Fact]
    public void A_process_that_compiles_itself_has_not_stalled()
    {
        var flock = new TestFlock(1);
        var node = flock.Start(1);
        flock.Run(TimeSpan.FromSeconds(0.1));
        StutterStories.Stutter(flock, 1, 1.2, seconds: 2);

        Assert.Empty(Of(flock, node).Stalls);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(20)]
    public void Loss_on_the_way_in_shows_in_the_beats_and_on_the_way_out_in_the_doubts(int nodes)
    {
        var flock = DepartureStories.Settled(nodes, 1);
        var (deaf, mute, random) = (flock.Nodes[0], flock.Nodes[1], new SeededRandom(1));
        flock.Filter = (_, to, _) => to != deaf.Address || random.NextDouble() >= 0.3;
        flock.Run(TimeSpan.FromMinutes(2));
        Assert.InRange(Of(flock, deaf).BeatsLost, 0.2, 0.4);
        Assert.Equal((0, 0), (Of(flock, mute).BeatsLost, Of(flock, mute).Doubted));

        flock.Filter = (from, _, _) => from != mute || random.NextDouble() >= 0.9;
        flock.Run(TimeSpan.FromMinutes(1));
        // Nearly one a second, until it was evicted.
        Assert.InRange(Of(flock, mute).Doubted, 5, 15);

        flock.Filter = null;
        flock.Run(TimeSpan.FromMinutes(2));
        Assert.All(flock.Nodes, node => Assert.Equal((true, 0), (Of(flock, node).BeatsLost < 0.1, Of(flock, node).Doubted)));
    }

    [Fact]
    public void One_lost_of_a_few_beats_is_no_loss_to_speak_of()
    {
        var flock = DepartureStories.Settled(2, 1);
        flock.Loss = 1;
        flock.Run(TimeSpan.FromSeconds(0.7));
        flock.Loss = 0;
        flock.Run(TimeSpan.FromSeconds(1));

        Assert.All(flock.Nodes, node => Assert.Equal(0, Of(flock, node).BeatsLost));
    }

    private static FlockCondition Of(TestFlock flock, TestNode node) => node.Machine.ConditionAt(flock.Now);
}
