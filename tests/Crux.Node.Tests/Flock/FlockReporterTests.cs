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
}
