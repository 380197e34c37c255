using System.Net;
using Crux.Node.Tests.Flock;
using Microsoft.Extensions.Time.Testing;

namespace Crux.Listening.Tests;

public sealed class ListenerReporterTests
{
    [Fact]
    public void A_port_that_stays_full_says_so_once_a_minute()
    {
        using var logs = new CollectedLogs();
        var time = new FakeTimeProvider();
        var reporter = new ListenerReporter(logs, time);

        for (var second = 0; second <= 150; second++, time.Advance(TimeSpan.FromSeconds(1)))
            reporter.Full(new IPEndPoint(IPAddress.Loopback, 7001), 512);

        Assert.Equal(3, logs.Lines.Count);
        Assert.StartsWith("Warning 5201 New connections to 127.0.0.1:7001 wait: 512 are open", logs.Lines.First(), StringComparison.Ordinal);
    }
}
