using Crux.Khan.Model;

namespace Crux.Khan.Tests;

/// <summary>The settings of containers, and <c>ulimit</c>.</summary>
public sealed class ContainerTests
{
    private const string List = """
        run media1 {
          image "registry.example/media:2"
          user "1000:video"
          workdir "/srv"
          tmpfs "/tmp" 256MiB
          tmpfs "/run/"
          shm 1GiB
          ulimit nofile 1024 hard 65536
          ulimit stack 8MiB hard unlimited
          ulimit core 0
          ulimit cpu 2m
          init on
          seccomp off
          file-capabilities off
          check image every 2s
          mount "/srv/films" at "/films" read-only
          mount "/srv/new"
          device "/dev/dri"
          device "/dev/ttyUSB1" at "/dev/ttyUSB0"
          capability NET_ADMIN
          capability CAP_IPC_LOCK
          volume data at "/data"
          file "/etc/media/conf" from "conf"
        }

        """;

    [Fact]
    public void All_settings_are_read()
    {
        var program = KhanList.Read(List).Services[0].Program;
        var container = program.Container;

        Assert.True(
            container
                is {
                    User: "1000:video",
                    Directory: "/srv",
                    SharedMemoryBytes: 1 << 30,
                    HasInit: true,
                    HasSeccomp: false
                }
        );
        Assert.True(
            container
                is {
                    HasFileCapabilities: false,
                    HasImageCheck: true,
                    CheckTiming.Period.TotalSeconds: 2,
                    Capabilities: ["NET_ADMIN", "IPC_LOCK"]
                }
        );
        Assert.Equal([new("/tmp", 256L << 20), new TmpfsLine("/run", 0)], container.Tmpfs);
        Assert.Equal([new("/srv/films", "/films", true), new("/srv/new", "/srv/new", false)], container.Mounts);
        Assert.Equal([("/dev/dri", "/dev/dri"), ("/dev/ttyUSB1", "/dev/ttyUSB0")], container.Devices);
        Assert.Equal(
            [
                new("nofile", 1024, 65536),
                new("stack", 8 << 20, ProcessLimit.Unlimited),
                new("core", 0, 0),
                new ProcessLimit("cpu", 120, 120),
            ],
            program.Ulimits
        );
        Assert.Equal(List, KhanFormatter.Format(List));
        Assert.Equal("/", KhanList.Read("run a1 { WORKDIR \"/\" }").Services[0].Program.Container.Directory);
    }

    [Theory]
    [InlineData("1000:video", "70000", "is not a user")]
    [InlineData("1000:video", "a:b:c", "is not a user")]
    [InlineData("1000:video", "1000:", "is not a user")]
    [InlineData("workdir \"/srv\"", "workdir \"srv\"", "not an absolute path")]
    [InlineData("workdir \"/srv\"", "user \"a\"", "already has 'user'")]
    [InlineData("256MiB", "0MiB", "No file fits")]
    [InlineData("256MiB", "256", "is not a size")]
    [InlineData("/run/", "/tmp", "conflicts")]
    [InlineData("/run/", "/dev/shm", "Every container has")]
    [InlineData("/run/", "/crux/work", "belongs to the container's runtime")]
    [InlineData("/run/", "/data", "A volume or a folder is at")]
    [InlineData("/run/", "/etc", "would hide the file /etc/media/conf")]
    [InlineData("nofile 1024", "nofiles 1024", "Expected a resource")]
    [InlineData("core 0", "rtprio 99", "Expected a resource")]
    [InlineData("core 0", "nofile 99", "already has 'ulimit nofile'")]
    [InlineData("core 0", "core 1024", "is not a size")]
    [InlineData("hard 65536", "hard 512", "below the soft one")]
    [InlineData("hard 65536", "hard unlimited", "no unlimited")]
    [InlineData("init on", "init", "'on' or 'off'")]
    [InlineData("init on", "check none", "already has 'check'")]
    [InlineData("/srv/new", "/srv/../etc", "can't be used as a path")]
    [InlineData("/srv/new", "/dev/sda", "does not work through 'mount'")]
    [InlineData("read-only", "readonly", "'read-only'")]
    [InlineData("/dev/dri", "/etc", "not below /dev")]
    [InlineData("NET_ADMIN", "NET_ADMN", "the name of a capability")]
    [InlineData("NET_ADMIN", "IPC_LOCK", "already has 'capability IPC_LOCK'")]
    public void A_mistake_is_named(string right, string wrong, string message) =>
        Assert.Contains(KhanList.Read(List.Replace(right, wrong, StringComparison.Ordinal)).Errors, error =>
            error.Message.Contains(message, StringComparison.Ordinal)
        );
}
