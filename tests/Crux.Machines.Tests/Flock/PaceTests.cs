using Crux.Machines.Flock;

namespace Crux.Machines.Tests.Flock;

public sealed class PaceTests
{
    private static readonly FlockOptions Options = new();
    private static readonly TimeSpan Lag = 2 * Pace.Tolerance;

    private readonly Pace _pace = new(Options);
    private Instant _now = new(TimeSpan.TicksPerHour);

    [Fact]
    public void Stalls_that_lie_far_apart_slow_nothing_however_many_datagrams_waited_for_each()
    {
        for (var stall = 0; stall < 10; stall++)
        {
            Note(1, after: Pace.Together, Lag);
            Note(700, after: TimeSpan.FromMicroseconds(20), Lag);
            Assert.Equal((Options.AskPeriod, Options.ProbeTime, Options.MaxProbeTime), (_pace.AskPeriod, _pace.ProbeTime, _pace.MaxProbeTime));
        }
    }

    [Fact]
    public void A_standing_delay_slows_to_a_bound_is_told_once_and_passes()
    {
        for (var spell = 0; spell < 2; spell++)
        {
            Assert.Equal(1, Note(100, after: Lag, Lag));
            Assert.Equal((Pace.MaxStretch, TimeSpan.FromSeconds(8), true), (_pace.Stretch, _pace.ProbeTime, _pace.IsBehind));
            Assert.Equal(0, Note(1, after: Pace.Calm, TimeSpan.Zero));
            Assert.Equal((Pace.MaxStretch / 2, false), (_pace.Stretch, _pace.IsBehind));
            Assert.Equal(0, Note(10, after: Pace.Calm, TimeSpan.Zero));
            Assert.Equal(1, _pace.Stretch);
        }
    }

    /// <summary>Half a second of compiling had a newcomer warn, and ask for names every two seconds.</summary>
    [Fact]
    public void A_lag_of_the_start_that_passes_is_forgotten_at_once_and_warns_nobody()
    {
        Assert.Equal(0, Note(6, after: Lag, Lag));
        Assert.Equal(Pace.MaxStretch, _pace.Stretch);
        Assert.Equal(0, Note(1, after: Pace.CalmAfterWarmUp, TimeSpan.Zero));
        Assert.Equal(1, _pace.Stretch);
    }

    [Theory]
    [InlineData(1, 2, 4)]
    [InlineData(2.5, 6.5, 2)]
    [InlineData(1, 7, null)]
    [InlineData(2.6, 2, null)]
    public void Stalls_are_absorbed_after_ten_seconds_without_room_for_a_verdict(double stall, double between, int? refused)
    {
        var absorbed = Enumerable.Range(0, 20).Select(_ => _pace.TryAbsorb(_now += TimeSpan.FromSeconds(between + stall), TimeSpan.FromSeconds(stall))).ToList();
        Assert.Equal(Enumerable.Range(0, 20).Select(number => number >= refused), absorbed);
        Assert.Equal(refused is null ? (false, 1) : (true, Pace.MaxStretch), (_pace.Stutters, _pace.Stretch));

        Note(5, after: Pace.Calm, TimeSpan.Zero);
        Assert.Equal((false, 1), (_pace.Stutters, _pace.Stretch));
        Assert.False(_pace.TryAbsorb(_now, TimeSpan.FromSeconds(stall)));
    }

    [Fact]
    public void No_stall_is_absorbed_that_is_much_of_the_asking_however_long_the_window()
    {
        var pace = new Pace(Options with { BeatPeriod = TimeSpan.FromSeconds(10), SilenceWindow = TimeSpan.FromSeconds(25) });
        Assert.DoesNotContain(true, Enumerable.Range(0, 20).Select(_ => pace.TryAbsorb(_now += TimeSpan.FromSeconds(21), TimeSpan.FromSeconds(20))));
    }

    /// <summary>The bound on false evictions counts these turns.</summary>
    [Fact]
    public void At_every_pace_as_many_turns_outlast_the_longest_outage()
    {
        var outage = TimeSpan.FromSeconds(1.6);
        for (var stretch = 1; stretch <= Pace.MaxStretch; stretch *= 2)
        {
            Note(1, after: Lag, Lag);
            Assert.Equal(stretch, _pace.Stretch);
            Assert.Equal((Options.ProbeTime - outage) / Options.AskPeriod, (_pace.ProbeTime - outage) / _pace.AskPeriod);
        }
    }

    // How often it was worth a warning.
    private int Note(int times, TimeSpan after, TimeSpan behind) => Enumerable.Range(0, times).Count(_ => _pace.Note(_now += after, behind));
}
