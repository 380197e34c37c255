using Crux.Machines.Flock;
using Crux.Machines.Flock.Events;
using Crux.Node.Flock;

namespace Crux.Node.Tests.Flock;

public sealed class FlockReporterTests
{
    [Fact]
    public void A_key_that_it_lacks_is_worth_a_warning_only_once_a_node_has_any()
    {
        var (logs, confab) = (new CollectedLogs(), new EndlessConfab());
        using var reporter = new FlockReporter(logs, "new", confab, new FlockCounters(), () => throw new InvalidOperationException("Nobody reads the meter."));
        var unread = new DatagramRejected(confab.Address, RejectReason.UnknownKey, 1);
        reporter.Report(unread);
        reporter.Report(new KeysInUse(1));
        reporter.Report(unread);
        Assert.Equal(["Information", "Information", "Warning"], logs.Lines.Select(line => line.Split(' ')[0]));
    }

    [Fact]
    public void Every_reason_for_an_unread_datagram_comes_with_its_meaning()
    {
        var (logs, confab) = (new CollectedLogs(), new EndlessConfab());
        using var reporter = new FlockReporter(logs, "new", confab, new FlockCounters(), () => throw new InvalidOperationException("Nobody reads the meter."));
        foreach (var reason in Enum.GetValues<RejectReason>())
        {
            reporter.Report(new DatagramRejected(confab.Address, reason, 1));
            Assert.Matches($@"1 datagram could not be read, .*: {reason} \(.+\)\.", logs.Lines.Last());
        }
    }

    /// <summary>Whenever a node was stopped, every member warned of a replay.</summary>
    [Fact]
    public void The_copies_of_goodbyes_are_worth_no_warning_and_replays_that_go_on_are()
    {
        var (logs, confab) = (new CollectedLogs(), new EndlessConfab());
        using var reporter = new FlockReporter(logs, "new", confab, new FlockCounters(), () => throw new InvalidOperationException("Nobody reads the meter."));
        var copy = new DatagramRejected(confab.Address, RejectReason.Replay, 1);
        var goodbye = new MemberLeft(new Member { Id = new NodeId(0, 2), Name = "old", Address = confab.Address, Incarnation = 1 }, Departure.Left);
        foreach (var news in (FlockEvent[])[goodbye, copy, copy, goodbye, goodbye, copy, copy, goodbye with { Why = Departure.Evicted }])
            reporter.Report(news);
        Assert.All(logs.Lines, line => Assert.StartsWith("Information", line, StringComparison.Ordinal));

        reporter.Report(copy);
        Assert.StartsWith("Warning 1110", logs.Lines.Last(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_leader_is_said_to_be_elected_only_while_it_is()
    {
        var logs = new CollectedLogs();
        using var reporter = new FlockReporter(logs, "new", new EndlessConfab(), new FlockCounters(), () => throw new InvalidOperationException("Nobody reads the meter."));
        var none = new GroupSnapshot { Group = "mill", Self = new NodeId(0, 1), Members = [] };
        var provisional = none with { Leader = none.Self, Grade = LeaderGrade.Provisional };
        var elected = provisional with { Grade = LeaderGrade.Fenced };
        GroupSnapshot[] seen = [none, provisional, elected, elected with { IsSettled = true }, provisional, none];
        foreach (var (before, now) in seen.Zip(seen.Skip(1)))
            reporter.Report(before, now);
        Assert.Equal(["1116", "1107", "1116", "1115"], logs.Lines.Select(line => line.Split(' ')[1]));
    }
}
