using Crux.Contracts.Instances;
using Crux.Placement.Tests.Simulation;

namespace Crux.Placement.Tests;

public sealed class RestrictionTests
{
    [Fact]
    public void Each_restriction_of_a_list_reaches_the_launcher()
    {
        var flock = SimulatedContainers.NewFlock(1);
        List<InstanceSpec> started = [];
        flock.Nodes[0].Starting += started.Add;

        flock.RunContainers(
            """
            run web1 {
              image
              read-only
              drop-capabilities KILL
              processes 100
              logs keep 14d size 2GiB
              restart on-failure attempts 2
              tmpfs "/run" mode 0700 owner "70:71" noexec read-only
              volume data at "/data" read-only
              folder "/etc/app"
              file "/etc/app/key" = "a" mode 0400 owner "5:6"
              file-links off
            }
            """
        );

        var spec = Assert.Single(started);
        Assert.True(spec is { Logs: { KeepMs: 14 * 86_400_000L, SizeBytes: 2L << 30 } });
        Assert.True(spec is { MaxProcesses: 100, StartAttempts: 2, Volumes: [{ ReadOnly: true }] });
        Assert.True(spec.Files is [{ Mode: 0b100_000_000, Owner: { User: 5, Group: 6 } }]);
        Assert.True(
            spec.Container
                is { ReadOnly: true, NoFileLinks: true, DroppedCapabilities: ["KILL"], FileFolders: ["/etc/app"] }
        );
        Assert.True(
            spec.Container.Tmpfs
                is [{ Mode: 0b111_000_000, Owner: { User: 70, Group: 71 }, NoExec: true, ReadOnly: true }]
        );
    }

    // A new field in the spec of a stored statement would change its digest, and so restart it.
    [Theory]
    [InlineData("", 1)]
    [InlineData("read-only", 0)]
    [InlineData("processes 5", 0)]
    [InlineData("volume more at \"/more\" read-only", 0)]
    public void Only_a_statement_with_a_restriction_needs_the_latest_launcher(string line, int starts)
    {
        var flock = SimulatedContainers.NewFlock(1);
        flock.Nodes[0].Attributes.Remove("launcher-0.4");
        List<InstanceSpec> started = [];
        flock.Nodes[0].Starting += started.Add;

        flock.RunContainers(
            $$"""
            run web1 {
              image
              restart on-failure
              tmpfs "/run" 1MiB
              volume data at "/data"
              file "/etc/key" = "a" mode 0400
              {{line}}
            }
            """
        );

        Assert.Equal(starts, started.Count);
    }
}
