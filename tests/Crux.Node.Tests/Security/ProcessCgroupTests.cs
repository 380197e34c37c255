using Crux.Node.Security;

namespace Crux.Node.Tests.Security;

public sealed class ProcessCgroupTests
{
    [Fact]
    public void A_name_of_version_1_does_not_say_where_a_process_is_in_version_2()
    {
        using var directory = new TemporaryDirectory();
        File.WriteAllText(directory["cgroup"], "1:name=systemd:/user.slice/x\r0::/system.slice/web.service\n0::/user.slice\n");

        Assert.Equal("/user.slice", ProcessCgroup.Find(directory["cgroup"]).Path);
    }
}
