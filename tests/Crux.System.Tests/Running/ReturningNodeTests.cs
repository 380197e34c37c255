using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>A node that was cut off or has rebooted goes on with what it had.</summary>
public sealed class ReturningNodeTests
{
    private const string Ledger = "/bin/sleep 7301",
        Vault = "/bin/sleep 7302";

    private const string Project = $$$"""
        name: shop
        x-tool: &tool {image: "{{{LabRegistry.Address}}}/tool:1", stop_signal: SIGKILL}
        services:
          web:
            <<: *tool
            command: [sh, -c, "echo row >>/app/rows; exec busybox sleep 1d"]
            ports: ["8080:80"]
        """;

    private const string Rows = "crux exec shop-web -- busybox wc -l /app/rows";

    /// <summary>Half of the probation that a second eviction would bring.</summary>
    private static readonly TimeSpan QuickReturn = TimeSpan.FromSeconds(15);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task It_keeps_its_lease_through_two_cuts_and_starts_with_its_secrets_without_a_majority()
    {
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var leader = flock.Asked = await flock.Flock.LeaderAsync(flock.Nodes[0], Cancel);
        var host = flock.Nodes.First(node => node != leader);
        var shell = new OperatorShell(flock, leader, flock.Flock.Lab.Directory.FullName);
        flock.Write(
            "own.khan",
            $$"""
            run ledger1 where name == "{{host.Name}}" {
              exec "/bin/sleep" "7301"
              exclusive
            }
            run vault1 where name == "{{host.Name}}" {
              exec "/bin/sleep" "7302"
              env KEY = "${secret.key}"
            }
            """
        );
        await shell.UntilAsync("echo plum | crux secret set vault1 key");
        await shell.RunAsync("crux apply own.khan --wait");
        var ledger = Assert.Single(flock.Pids(Ledger));

        for (var cut = 0; cut < 2; cut++)
        {
            await host.Host.SetLinkAsync(false, Cancel);
            await flock.Flock.WhenWholeAsync([.. flock.Nodes.Except([host])], RunningFlock.Limit, Cancel);
            await host.Host.SetLinkAsync(true, Cancel);
            await flock.Flock.WhenWholeAsync(flock.Nodes, QuickReturn, Cancel);
            await flock.WhenServingAsync(2);
        }
        Assert.Equal([ledger], flock.Pids(Ledger));

        await flock.PowerOffAsync(flock.Nodes);
        RunningFlock.Start(host);
        await flock.WhenRunningAsync(Vault, 1);
        Assert.Contains("KEY=plum", await File.ReadAllTextAsync($"/proc/{flock.Pids(Vault)[0]}/environ", Cancel));

        var kept = $"find {host.StateDirectory} -path '*/dean/secrets/*'";
        flock.Nodes.Except([host]).ToList().ForEach(RunningFlock.Start);
        await shell.RunAsync($"{kept} | grep .");
        await shell.UntilAsync("crux delete own");
        await shell.UntilAsync($"! {kept} | grep .");
    }

    [Fact]
    [Trait("Length", "Long")]
    public async Task A_published_port_waits_for_its_machine_and_can_be_brought_back_with_its_files()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Containers need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(3);
        await flock.StartAndSealAsync();
        var lab = flock.Flock.Lab.Directory;
        var shell = new OperatorShell(flock, flock.Nodes[0], lab.FullName);
        LabRegistry.Start(flock, shell);
        _ = new TestImage(
            lab.In("tool"),
            "{}",
            [
                ["app/"],
            ]
        );
        await LabRegistry.PushAsync(shell, "tool", "tool:1");
        flock.Write("compose.yaml", Project);
        await shell.UntilAsync("crux apply compose.yaml --wait");
        var name = Assert.Single(await flock.PsAsync()).Node;
        var home = flock.Nodes.Single(node => node.Name == name);
        flock.Asked = flock.Nodes.First(node => node != home);
        shell = new OperatorShell(flock, flock.Asked, lab.FullName);

        await shell.RunAsync($"{Programs.Fulcrum} launcher --state {home.StateDirectory} --shutdown");
        home.Process.Signal(LabSignal.Terminate);
        await home.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        await CutPowerAsync(flock, home);
        await shell.UntilAsync($"crux why shop-web | tr -s ' \\n' ' ' | grep '{name} to return, for up to 300 s'");
        await BootAsync(home);
        await shell.UntilAsync($"{Rows} | grep ^2");

        await CutPowerAsync(flock, home);
        await flock.WhenServingAsync(1, notOn: home);
        await shell.UntilAsync($"{Rows} | grep ^1");
        Assert.Contains("still away", await shell.RunAsync("crux restart shop-web --back", expected: 5));
        await BootAsync(home);
        await shell.UntilAsync(
            "(crux status 2>&1; true) | tr -s ' \\n' ' ' | grep 'To bring it back.*shop-web --back'"
        );
        await shell.RunAsync("crux restart shop-web --back --wait");

        Assert.Equal(name, Assert.Single(await flock.WhenServingAsync(1)).Node);
        await shell.RunAsync($"{Rows} | grep '^[34]'");
        await shell.UntilAsync("crux status");
    }

    private static async Task CutPowerAsync(RunningFlock flock, FulcrumHost node)
    {
        await node.Host.SetLinkAsync(false, Cancel);
        await flock.PowerOffAsync(node);
    }

    private static async Task BootAsync(FulcrumHost node)
    {
        await node.Host.SetLinkAsync(true, Cancel);
        RunningFlock.Start(node);
    }
}
