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
