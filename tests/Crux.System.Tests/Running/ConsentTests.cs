using System.Runtime.InteropServices;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

public sealed class ConsentTests
{
    [Fact]
    public async Task A_container_runs_only_where_a_node_consents_and_dotnet_runs_under_its_filter()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(2);
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Asked, lab.FullName);
        var runtime = Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
        var programs = Path.GetDirectoryName(Programs.PlainFulcrum);
        var consent = $"mount \"/usr\" read-only\nmount \"{runtime}\" read-only\nmount \"{programs}\" read-only\n";
        flock.Nodes[0].Start();
        flock.Nodes[1].Start("--consent", flock.Write("consent", consent));
        await flock.Flock.WhenWholeAsync(flock.Nodes, RunningFlock.Limit, TestContext.Current.CancellationToken);
        await flock.CruxAsync("flock", "seal", "--expect", "2");
        await flock.UntilAsync(["lists"], _ => true);
        const string Check = """{"Healthcheck":{"Test":["CMD-SHELL","touch /var/cache/checked"]}}""";
        _ = new TestImage(
            lab.In("tools"),
            Check,
            [
                ["lib -> usr/lib", "lib64 -> usr/lib64"],
            ]
        );
        flock.Write(
            "tools.khan",
            $$"""
            run tools1 {
              image "./tools"
              exec "busybox" "sleep" "7200"
              network private
              user "1000:1000"
              tmpfs "/var/cache" 16MiB
              ulimit nofile 999
              mount "/usr" read-only
              mount "{{runtime}}" at "/dotnet" read-only
              mount "{{programs}}" at "/app" read-only
              capability NET_ADMIN
            }
            """
        );

        await shell.RunAsync("crux apply tools.khan");
        await shell.UntilAsync("crux why tools1 | grep \"consent file lacks 'capability NET_ADMIN'\"");
        await shell.RunAsync("echo capability NET_ADMIN >>consent");
        Assert.Equal("node2", (await flock.WhenServingAsync(1))[0].Node);
        Assert.Equal("init\n999\n", await ExecAsync("rm /var/cache/checked && cat /proc/1/comm && ulimit -n"));
        Assert.Equal(
            "2\n",
            await ExecAsync("busybox ip link set lo mtu 9000 && grep Seccomp: /proc/1/status | cut -f2")
        );
        Assert.Matches(@"\d\.\d", await ExecAsync("/dotnet/dotnet /app/fulcrum.dll --version"));

        flock.Write("consent", consent);
        await flock.UntilAsync(["ps", "--json"], output =>
            output.Contains("\"outOfPlace\":\"the node's consent", StringComparison.Ordinal)
        );

        Task<string> ExecAsync(string script) => shell.RunAsync($"crux exec tools1 -- sh -c '{script}'");
    }
}
