using Crux.Machines.Registry;

namespace Crux.Machines.Tests.Registry;

/// <summary>The steward of node 1, which others may not reach.</summary>
public sealed class IsolationTests
{
    private readonly StewardOutbox _outbox = new();
    private readonly StewardMachine _steward;
    private Instant _now = Instant.Zero;

    public IsolationTests()
    {
        _steward = new StewardMachine(_now, Led(Group.Node(2), Group.Node(3)), new StewardOptions());
        Attend(1);
    }

    [Fact]
    public void A_steward_that_only_its_own_reeve_reaches_says_so_every_twenty_seconds() => Assert.Equal([20, 40, 60], ToldUntil(70));

    /// <summary>Of fifty daemons that were started at once on two cores, the first leader stepped down for no fault of its own.</summary>
    [Fact]
    public void One_that_not_even_its_own_reeve_reaches_waits_two_minutes_or_until_that_one_has_come()
    {
        _steward.Close(_now, 1);
        Assert.Equal([120], ToldUntil(150));
        Attend(1);
        Assert.Equal([170], ToldUntil(180));
    }

    [Fact]
    public void One_other_reeve_is_enough()
    {
        Assert.Empty(ToldUntil(19));
        Attend(2);
        Assert.Empty(ToldUntil(600));
    }

    [Fact]
    public void The_time_counts_from_the_end_of_the_last_stream()
    {
        Attend(2);
        Attend(3);
        ToldUntil(100);
        _steward.Close(_now, 2);
        Assert.Empty(ToldUntil(200));
        _steward.Close(_now, 3);
        Assert.Equal([220], ToldUntil(230));
    }

    [Fact]
    public void A_stream_that_the_steward_ends_itself_is_over_too()
    {
        Attend(2);
        ToldUntil(100);
        _steward.Receive(_now, 2, new SnapshotReport([Group.Entry(3, "galumph2_3")], 1), _outbox);
        Assert.True(Assert.Single(_outbox.Ends).IsFault);
        Assert.Equal([120], ToldUntil(130));
    }

    [Fact]
    public void Nobody_is_missed_while_nobody_else_is_alive()
    {
        _steward.See(_now, Led(Group.Node(2) with { Status = MemberStatus.Unreachable }), _outbox);
        Assert.Empty(ToldUntil(100));
        _steward.See(_now, Led(Group.Node(2)), _outbox);
        Assert.Equal([120], ToldUntil(130));
    }

    [Fact]
    public void Members_that_come_and_go_do_not_put_it_off()
    {
        ToldUntil(15);
        _steward.See(_now, Led(Group.Node(2), Group.Node(4)), _outbox);
        Assert.Equal([20], ToldUntil(30));
    }

    private static GroupSnapshot Led(params Member[] others) => Group.Of([Group.Node(1), .. others]) with { Leader = Group.Id(1), Token = new GroupToken(1, 1, 0) };

    private void Attend(int node) => Assert.True(_steward.Open(_now, (ulong)node, Group.Id(node), _outbox));

    // The seconds in which it was told.
    private List<int> ToldUntil(int second)
    {
        List<int> told = [];
        var end = Instant.Zero + TimeSpan.FromSeconds(second);
        while (_steward.NextDeadline <= end)
        {
            _outbox.Clear();
            _steward.Tick(_now = _steward.NextDeadline, _outbox);
            if (_outbox.IsIsolated)
                told.Add((int)(_now - Instant.Zero).TotalSeconds);
        }
        _now = end;
        return told;
    }
}
