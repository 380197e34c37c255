using Crux.Machines.Registry;

namespace Crux.Machines.Tests.Registry;

public sealed class RefreshLimitTests
{
    private static readonly Instant Start = new(TimeSpan.TicksPerHour);

    private readonly RefreshLimit _limit = new();

    [Fact]
    public void A_small_cache_is_asked_for_as_often_as_wanted() =>
        Assert.All(Enumerable.Range(0, 40), _ => Assert.True(_limit.TryAsk(Start, entries: 9_999)));

    [Fact]
    public void The_questions_of_a_returning_rack_for_100000_entries_become_one_now_and_one_after_30_seconds()
    {
        var asked = Enumerable
            .Range(0, 20)
            .Count(second => _limit.TryAsk(Start + TimeSpan.FromSeconds(second), entries: 100_000));

        Assert.Equal((1, Start + TimeSpan.FromSeconds(30)), (asked, _limit.Due));
        Assert.True(_limit.TryAsk(_limit.Due, entries: 100_000));
        Assert.Equal(Instant.Never, _limit.Due);
    }
}
