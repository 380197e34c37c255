using System.Text.Json.Nodes;
using Crux.Cli.Monitoring;

namespace Crux.Cli.Tests;

public sealed class BundleFilterTests
{
    [Theory]
    [InlineData("web1.0 on n1 is unhealthy: check exec: exit code 1: ")]
    [InlineData("web1.0 on n1 is unhealthy: check http /health?")]
    [InlineData("it waits for its envoy keeper1: ")]
    [InlineData("its heartbeat says unhealthy. ")]
    [InlineData("web1_0 at n1:2000 is degraded: ")]
    [InlineData("web1_0 at 10.0.0.1:2000 changed: ")]
    public void What_a_program_wrote_is_removed_and_the_cause_stays(string cause)
    {
        var answer = new JsonArray(
            new JsonObject
            {
                ["reason"] = $"{cause}login: hunter2\nfailed",
                ["lastOutput"] = "hunter2",
                ["restarts"] = 2,
            }
        );
        Assert.Equal(
            $$"""[{"reason":"{{cause}}[removed]","restarts":2}]""",
            BundleFilter.Clean(answer)!.ToJsonString()
        );
    }
}
