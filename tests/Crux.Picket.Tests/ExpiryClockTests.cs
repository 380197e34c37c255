using Crux.Plumbing;

namespace Crux.Picket.Tests;

public sealed class ExpiryClockTests
{
    private static readonly TimeSpan Hour = TimeSpan.FromHours(1),
        Year = TimeSpan.FromDays(365);

    private readonly JumpingTime _time = new();

    [Fact]
    public void A_jump_ahead_counts_only_once_it_has_lasted_for_a_day()
    {
        var clock = new ExpiryClock(_time);

        _time.Offset = Year;
        Assert.Equal(0, clock.UnixMs);
        _time.Elapsed = 23 * Hour;
        Assert.Equal(_time.Elapsed.TotalMilliseconds, clock.UnixMs);
        _time.Elapsed = 24 * Hour;

        Assert.Equal(_time.GetUtcNow().ToUnixTimeMilliseconds(), clock.UnixMs);
    }

    [Fact]
    public void A_jump_that_is_corrected_never_counts_and_the_next_one_waits_for_its_own_day()
    {
        var clock = new ExpiryClock(_time);
        foreach (var offset in new[] { Year, TimeSpan.Zero, Year, TimeSpan.Zero })
        {
            _time.Offset = offset;
            _time.Elapsed += 20 * Hour;

            Assert.Equal(_time.Elapsed.TotalMilliseconds, clock.UnixMs);
        }
    }

    private sealed class JumpingTime : TimeProvider
    {
        public TimeSpan Elapsed { get; set; }

        public TimeSpan Offset { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Elapsed.Ticks;

        public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch + Elapsed + Offset;
    }
}
