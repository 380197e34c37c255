using System.Security.Cryptography;
using Crux.Machines.Registry;
using Crux.Node.Tests.Flock;
using Crux.Services.Reeve;

namespace Crux.Services.Tests.Reeve;

public sealed class ReeveReporterTests
{
    [Fact]
    public void An_hour_without_a_steward_is_a_dozen_lines()
    {
        using var logs = new CollectedLogs();
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var reporter = new ReeveReporter(logs, () => new ReeveState(StewardPhase.Absent, 0, 0, 0));
        var leader = Members.Of("node2", key);

        for (var tries = 1; tries <= 3_600; tries++)
            reporter.AttachFailed(leader, "It did not answer in time.", tries, TimeSpan.FromSeconds(1));

        Assert.Equal(12, logs.Lines.Count(line => line.StartsWith("Information", StringComparison.Ordinal)));
    }
}
