namespace Crux.Services.Tests;

public sealed class StaggerTests
{
    private static readonly NodeId Leader = new(0x1234_5678_9abc_def0, 1),
        Voter = new(0, ulong.MaxValue / 2);

    [Theory]
    [InlineData(false, 15)]
    [InlineData(true, 5)]
    public void Five_thousand_nodes_turn_to_a_leader_evenly_over_some_seconds(bool isFirstLeader, int seconds)
    {
        var random = new Random(1);
        var turns = Enumerable
            .Range(0, 5_000)
            .Select(_ => new NodeId(1, (ulong)random.NextInt64() * 2))
            .Select(self => Stagger.TurnOf(ViewOf(self, size: 5_000), isFirstLeader));

        var perSecond = turns.CountBy(turn => (int)turn.TotalSeconds).ToDictionary();
        Assert.Equal(Enumerable.Range(0, seconds), perSecond.Keys.Order());
        Assert.All(perSecond.Values, count => Assert.InRange(count, 4_000 / seconds, 6_000 / seconds));
    }

    [Fact]
    public void The_leader_and_the_voters_never_wait()
    {
        var views = new[] { Leader, Voter }.Select(self => ViewOf(self, size: 5_000));

        Assert.All(views, view =>
            Assert.Equal(TimeSpan.Zero, Stagger.TurnOf(view, isFirstLeader: false) + Stagger.RetryDelayOf(view))
        );
    }

    [Fact]
    public void In_a_flock_of_twenty_the_last_turn_is_within_60_ms() =>
        Assert.InRange(
            Stagger.TurnOf(ViewOf(new NodeId(1, ~Leader.High), size: 20), isFirstLeader: false).TotalMilliseconds,
            59,
            60
        );

    [Fact]
    public void The_backoff_of_a_large_flock_doubles_up_to_four_minutes()
    {
        var view = ViewOf(new NodeId(1, 2), size: 5_000);
        double Longest(int failures) =>
            Enumerable.Range(0, 1_000).Max(_ => Stagger.BackoffOf(view, failures).TotalSeconds);

        Assert.InRange(Longest(0), 10, 15);
        Assert.InRange(Longest(1), 20, 30);
        Assert.InRange(Longest(99), 160, 240);
    }

    private static GroupSnapshot ViewOf(NodeId self, int size) =>
        new()
        {
            Group = "mill",
            Self = self,
            Members = [],
            Size = size,
            Leader = Leader,
            Voters = [Leader, Voter],
        };
}
