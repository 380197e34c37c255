using Crux.Node.Security;

namespace Crux.Node.Tests.Security;

public sealed class DialPaceTests
{
    private static readonly NodeId Self = new(0, 1),
        Leader = new(0, 2);

    private static readonly GroupSnapshot Large = new()
    {
        Group = "mill",
        Self = Self,
        Members = [],
        Size = 4_000,
        Leader = Leader,
    };

    private readonly DialPace _pace = new();
    private Instant _now = new(TimeSpan.TicksPerHour);

    [Fact]
    public void Connections_that_keep_failing_are_spaced_wider_until_the_flock_opens_one_in_3_ms() =>
        Assert.Equal([0, 1.5, 3, 6, 12, 12], Dial(Large, times: 6));

    [Fact]
    public void After_a_quiet_time_a_connection_is_opened_at_once()
    {
        Dial(Large, times: 6);
        _now += TimeSpan.FromSeconds(24);

        Assert.Equal([0, 1.5], Dial(Large, times: 2));
    }

    [Fact]
    public void Callers_that_give_up_waiting_do_not_push_the_turn_back()
    {
        Dial(Large, times: 1);
        var waits = Enumerable.Range(0, 100).Select(_ => _pace.WaitFor(_now, Large, random: 1));

        Assert.All(waits, wait => Assert.Equal(1.5, wait.TotalSeconds));
    }

    [Fact]
    public void A_voter_never_waits() => Assert.Equal([0, 0, 0], Dial(Large with { Voters = [Self] }, times: 3));

    // Each connection fails as soon as it is opened. Returns the waits in seconds.
    private List<double> Dial(GroupSnapshot view, int times)
    {
        var waits = new List<double>();
        while (waits.Count < times)
        {
            var wait = _pace.WaitFor(_now, view, random: 1);
            _now += wait;
            waits.Add(wait.TotalSeconds);
        }
        return waits;
    }
}
