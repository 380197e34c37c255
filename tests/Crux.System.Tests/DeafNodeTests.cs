using Crux.System.Tests.Lab;

namespace Crux.System.Tests;

/// <summary>A rule of a firewall that drops what comes in, on a machine that is a member already (ADR 0046).</summary>
public sealed class DeafNodeTests
{
    [Fact]
    [Trait("Length", "Long")]
    public async Task Of_three_the_deaf_one_goes_and_comes_back_and_the_others_keep_each_other()
    {
        var stopping = TestContext.Current.CancellationToken;
        await using var flock = await LabFlock.StartAsync(3, stopping);
        var leader = await flock.LeaderAsync(flock.Nodes[0], stopping);
        var deaf = flock.Nodes.First(node => node != leader);
        var others = flock.Nodes.Where(node => node != deaf).ToList();

        await ChangeFirewallAsync(deaf, "add table inet f; add chain inet f i { type filter hook input priority 0; }; add rule inet f i udp dport 23123 drop", stopping);
        await flock.WhenWholeAsync(others, LabFlock.Patience, stopping);
        await ChangeFirewallAsync(deaf, "delete table inet f", stopping);
        await flock.WhenWholeAsync(flock.Nodes, LabFlock.Patience, stopping);

        foreach (var node in others)
        {
            var gone = (node.Process.Out + node.Process.Error).Split('\n').Where(line => line.Contains(" is gone: ", StringComparison.Ordinal));
            Assert.Contains($"{deaf.Name} (", Assert.Single(gone), StringComparison.Ordinal);
        }
    }

    private static async Task ChangeFirewallAsync(FulcrumHost node, string commands, CancellationToken cancellationToken)
    {
        var nft = node.Host.Start("nft", "nft", [commands]);
        Assert.True(await nft.WaitForExitAsync(LabFlock.Patience, cancellationToken) == 0, nft.Story);
    }
}
