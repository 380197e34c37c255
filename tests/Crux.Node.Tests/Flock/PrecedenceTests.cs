using Crux.Node.Flock;

namespace Crux.Node.Tests.Flock;

public sealed class PrecedenceTests
{
    private readonly PlayedThread _thread = new();
    private readonly Precedence _precedence;
    private Instant _now;
    private int _refusals;

    public PrecedenceTests() => _precedence = new Precedence(_thread, () => _refusals++);

    [Fact]
    public void A_modest_thread_has_it_from_its_first_turn_on()
    {
        _precedence.Mind(_now, behindSince: null);
        Assert.Equal(Precedence.Nice, _thread.Nice);

        Run(seconds: 60, share: 0.45);

        Assert.Equal((Precedence.Nice, 1), (_thread.Nice, _thread.Tries));
    }

    [Fact]
    public void A_flood_runs_like_any_other_program_after_a_second_and_until_it_has_long_been_over()
    {
        Run(seconds: 1.1, share: 0.9);
        Assert.Equal(0, _thread.Nice);

        Run(seconds: 30, share: 0.55);
        Run(seconds: 9, share: 0.01);
        Assert.Equal((0, 2), (_thread.Nice, _thread.Tries));

        Run(seconds: 2, share: 0.01);
        Assert.Equal((Precedence.Nice, 0), (_thread.Nice, _refusals));
    }

    [Fact]
    public void A_flood_is_known_where_the_process_gets_little_of_a_core()
    {
        Run(seconds: 5, share: 0.01);

        Run(seconds: 2, share: 0.2, behindSince: _now);

        Assert.Equal(0, _thread.Nice);
    }

    [Fact]
    public void A_refusal_is_told_once_and_nothing_is_tried_again()
    {
        _thread.MayRise = false;

        Run(seconds: 5, share: 0.01);
        Run(seconds: 5, share: 0.9);
        Run(seconds: 20, share: 0.01);

        Assert.Equal((0, 1, 1), (_thread.Nice, _thread.Tries, _refusals));
    }

    [Fact]
    public void A_priority_that_somebody_set_meanwhile_stays()
    {
        Run(seconds: 5, share: 0.01);
        _thread.Nice = 19;

        Run(seconds: 5, share: 0.9);
        Run(seconds: 20, share: 0.01);

        Assert.Equal((19, 1), (_thread.Nice, _refusals));
    }

    private void Run(double seconds, double share, Instant? behindSince = null)
    {
        var turn = TimeSpan.FromMilliseconds(10);
        for (var until = _now + TimeSpan.FromSeconds(seconds); _now < until; _now += turn)
        {
            _precedence.Mind(_now, behindSince);
            _thread.Used += turn * share;
        }
    }

    private sealed class PlayedThread : IScheduledThread
    {
        public TimeSpan Used { get; set; }

        public int Nice { get; set; }

        public bool MayRise { get; set; } = true;

        public int Tries { get; private set; }

        public bool TryChangeNice(int from, int to)
        {
            Tries++;
            if (Nice != from || (to < from && !MayRise))
                return false;
            Nice = to;
            return true;
        }
    }
}
