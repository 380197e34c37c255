using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

public sealed class ConnectTests
{
    private const string Project = $$$"""
        name: shop
        x-server: &server
          stop_signal: SIGKILL
          command: [sh, -c, "for p in 5432 8080; do mkdir /$$p; echo at $$p >/$$p/index.html; busybox httpd -p $$p -h /$$p; done; busybox sleep 1d"]
        services:
          db: {<<: *server, image: "{{{LabRegistry.Address}}}/one:1"}
          queue: {<<: *server, image: "{{{LabRegistry.Address}}}/two:1"}
        """;

    [Fact]
    public async Task Connect_reaches_the_exposed_port_of_a_compose_service_or_the_one_that_is_named()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(1);
        var shell = await StartAsync(flock);

        shell.Start("exec crux connect shop-db --listen 127.0.0.1:9001");
        shell.Start("exec crux connect crux:///shop-queue:8080 --listen 127.0.0.1:9002");

        Assert.EndsWith("at 5432\n", await shell.UntilAsync("curl -fsS http://127.0.0.1:9001/"));
        Assert.EndsWith("at 8080\n", await shell.UntilAsync("curl -fsS http://127.0.0.1:9002/"));
        Assert.Contains("exposes the ports 5432, 8080", await shell.RunAsync("crux connect shop-queue", expected: 5));
        Assert.Contains("'0' is no port", await shell.RunAsync("crux connect shop-queue:0", expected: 2));
    }

    private static async Task<OperatorShell> StartAsync(RunningFlock flock)
    {
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        flock.Nodes[0].Start();
        LabRegistry.Start(flock, shell);
        await PushAsync("one", """{"ExposedPorts":{"5432/tcp":{},"53/udp":{}}}""");
        await PushAsync("two", """{"ExposedPorts":{"8080/tcp":{},"5432/tcp":{}}}""");
        flock.Write("compose.yaml", Project);
        await shell.UntilAsync("crux flock seal --solo");
        await flock.UntilAsync(["lists"], _ => true);
        await shell.RunAsync("crux apply compose.yaml --wait");
        await shell.UntilAsync("crux exec shop-db -- busybox wget -qO- 127.0.0.1:8080");
        await shell.UntilAsync("crux exec shop-queue -- busybox wget -qO- 127.0.0.1:8080");
        return shell;

        Task PushAsync(string name, string config)
        {
            _ = new TestImage(
                lab.In(name),
                config,
                [
                    ["app/"],
                ]
            );
            return LabRegistry.PushAsync(shell, name, $"{name}:1");
        }
    }
}
