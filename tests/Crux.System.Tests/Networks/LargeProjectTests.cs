using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>A Compose project with as many services as the guide promises, on one node.</summary>
[Trait("Length", "Long")]
public sealed class LargeProjectTests
{
    private const int Services = 250;
    private const string Pids = "crux ps --json | grep -oP '\"pid\": ?\\K[1-9][0-9]*' | sort";

    [Fact]
    public async Task Each_of_250_services_reaches_the_others_by_both_names_and_the_last_one_restarts_none()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = new OperatorShell(flock, flock.Nodes[0], flock.Flock.Lab.Directory.FullName);
        flock.Nodes[0].Start();
        LabRegistry.Start(flock, shell);
        const string Settings =
            """{"Cmd":["/bin/busybox","httpd","-f","-p","80","-h","/etc"],"StopSignal":"SIGKILL"}""";
        _ = new TestImage(
            flock.Flock.Lab.Directory.In("app"),
            Settings,
            [
                ["etc/"],
            ]
        );
        await LabRegistry.PushAsync(shell, "app", "app:1");
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);

        flock.Write("compose.yaml", ProjectOf(Services - 1));
        await shell.RunAsync("crux apply compose.yaml --wait >applied");
        var before = (await shell.RunAsync(Pids)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        flock.Write("compose.yaml", ProjectOf(Services));
        await shell.RunAsync("crux import compose.yaml >shop.khan; crux khan check shop.khan");
        var plan = await shell.RunAsync("crux plan compose.yaml >plan; tail -n 3 plan");
        await shell.RunAsync("crux apply compose.yaml --wait >applied");

        Assert.Contains("1 to start", plan);
        Assert.Contains("0 to replace", plan);
        foreach (var (caller, name) in new[] { (1, "app250"), (1, "shop_app_250"), (250, "shop_app_249"), (7, "app1") })
        {
            var hosts = await shell.UntilAsync($"crux exec shop-app{caller} -- busybox wget -qO- http://{name}/hosts");
            // Only the service itself has its name at an address of its own.
            Assert.Matches($@"(?m)^10\.207\.\S+\t{name}$", hosts);
        }
        var after = (await shell.RunAsync(Pids)).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal((Services - 1, Services), (before.Length, after.Length));
        Assert.Subset(after.ToHashSet(), before.ToHashSet());
        Assert.Contains("is unchanged", await shell.RunAsync("crux apply compose.yaml"));
    }

    private static string ProjectOf(int count) =>
        "name: shop\nservices:\n"
        + string.Concat(
            Enumerable
                .Range(1, count)
                .Select(n => $"  app{n}:\n    image: {LabRegistry.Address}/app:1\n    container_name: shop_app_{n}\n")
        );
}
