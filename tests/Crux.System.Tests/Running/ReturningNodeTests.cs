using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Running;

/// <summary>A node that was cut off or has rebooted goes on with what it had.</summary>
public sealed class ReturningNodeTests
{
    private const string Ledger = "/bin/sleep 7301",
        Vault = "/bin/sleep 7302";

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
}
