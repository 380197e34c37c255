using Crux.Services.Health;

namespace Crux.Services.Tests.Health;

public sealed class CautiousDateTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1);

    /// <summary>Hour by hour: how far the wall clock is ahead, and how far the date is then.</summary>
    [Theory]
    [InlineData(new[] { 0, 48, 48, 0, 0 }, new[] { 0, 0, 0, 0, 0 })]
    [InlineData(new[] { 0, 48, 48, 48, 48 }, new[] { 0, 0, 0, 48, 48 })]
    [InlineData(new[] { 48, 0, 0 }, new[] { 48, 0, 0 })]
    public void A_jump_ahead_is_believed_once_it_has_lasted_and_one_back_at_once(int[] hoursAhead, int[] believed)
    {
        var time = new SetClock();
        var date = new CautiousDate(new MonotonicClock(time), 2 * Hour);
        var seen = new List<int>();
        foreach (var ahead in hoursAhead)
        {
            (time.Passed, time.Ahead) = (time.Passed + Hour, ahead * Hour);
            seen.Add((int)((TimeSpan.FromMilliseconds(date.ReadUnixMs()) - time.Passed) / Hour));
        }
        Assert.Equal(believed, seen);
    }

    private sealed class SetClock : TimeProvider
    {
        public TimeSpan Passed { get; set; }

        public TimeSpan Ahead { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Passed.Ticks;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + Passed + Ahead;
    }
}
