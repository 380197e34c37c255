using Crux.Khan.Model;

namespace Crux.Khan.Tests;

public sealed class DockerSettingTests
{
    public const string List = """

        run whale1 {
          image "./whale"
          like docker
          network private
          group "video"
          unset "A" "B"
          sysctl "net.core.somaxconn" = "1024"
          stdin open
          terminal
          pid host
          dns "10.0.0.53"
          dns search "a.example" "b.example"
          dns option "timeout:2"
          domainname "example.org"
          host-gateway "node"
          host "six" = "2001:db8::7"
          timezone "/etc/localtime"
          mount "/" at "/host" read-only
          drop-capabilities all except NET_RAW
          file "/key" = "x" mode 0400 owner "70:70" readable
          check image timeout 5m start 20m
        }

        """;

    [Fact]
    public void All_settings_are_read()
    {
        var list = KhanList.Read(List);
        Assert.Empty(list.Errors);
        var program = list.Services[0].Program;
        var container = program.Container;

        Assert.True(container is { IsLikeDocker: true, HasOpenInput: true, HasTerminal: true, HasHostPid: true });
        Assert.True(
            container is { Groups: ["video"], UnsetVariables: ["A", "B"], Sysctls: [("net.core.somaxconn", "1024")] }
        );
        Assert.True(container.Names is { Servers: ["10.0.0.53"], SearchDomains.Count: 2, Options: ["timeout:2"] });
        Assert.True(container.Names is { Domain: "example.org", OfNode: ["node"] });
        Assert.Equal([("six", "2001:db8::7")], program.Network.Hosts);
        Assert.Equal([("/etc/localtime", "/etc/localtime")], container.TimeZones);
        Assert.Equal([new("/", "/host", true)], container.Mounts);
        Assert.Equal(["NET_RAW"], CapabilityNames.OfDocker.Except(container.DroppedCapabilities));
        Assert.True(program.Files[0].IsReadable);
        Assert.Equal(new(default, TimeSpan.FromMinutes(5), 0, TimeSpan.FromMinutes(20)), container.CheckTiming);
    }

    [Theory]
    [InlineData("net.core.somaxconn", "vm.max_map_count", "no setting of a container's own")]
    [InlineData("net.core.somaxconn", "net./../vm.swappiness", "no setting of a container's own")]
    [InlineData("network private", "", "needs a network of the container's own")]
    [InlineData("like docker", "", "needs the line 'like docker'")]
    [InlineData("terminal", "init on", "can't have an init")]
    [InlineData("10.0.0.53", "dns.example", "is not an address")]
    [InlineData("timeout:2", "a b", "is not one word")]
    [InlineData("video", "70000", "is not a group")]
    [InlineData("/etc/localtime", "/etc/shadow", "not a file with the node's time zone")]
    [InlineData(" read-only", "", "can only read the whole machine")]
    [InlineData("start 20m", "start 2d", "out of range")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            error.Message.Contains(message, StringComparison.Ordinal)
        );

    [Fact]
    public void Dropping_all_capabilities_covers_those_that_a_later_line_adds()
    {
        var list = KhanList.Read("run a1 {\n image \"./a\"\n drop-capabilities all\n like docker\n}");
        Assert.Equal(CapabilityNames.OfDocker, list.Services[0].Program.Container.DroppedCapabilities);
    }
}
