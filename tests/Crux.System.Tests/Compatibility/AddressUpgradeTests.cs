using Crux.System.Tests.Lab;
using Crux.System.Tests.Networks;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Compatibility;

/// <summary>Private instances of the last release call each other through the gateway, until a rolling restart gives them addresses.</summary>
public sealed class AddressUpgradeTests
{
    private const string Offer = "crux restart";
    private const string Serves = "port talk = 8000\ncheck tcp on talk";

    [Theory]
    [Trait("Length", "Long")]
    [InlineData("caller1", "web1")]
    [InlineData("web1", "caller1")]
    public async Task No_call_fails_in_the_upgrade_or_in_the_restart_that_is_offered_once_the_links_work(
        string first,
        string second
    )
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Private networks need the machine's root.");
        await using var flock = await RunningFlock.CreateAsync(3);
        var mixed = new MixedFlock(flock);
        var (old, today) = (mixed.Shell(Release.Old), mixed.Shell(Release.Today));
        await mixed.StartOldAsync();
        await old.UntilAsync("crux lists");
        var targets = Statement("web1 x2 apart node where name != \"node1\"", "\"serve\" \"one\"", Serves);
        await old.RunAsync($"cp {NetworkSite.Sources}/Projects/peer.py .");
        await old.RunAsync($"crux apply {flock.Write("web.khan", targets)} --wait");
        var caller = Statement("caller1 where name == \"node1\"", "\"load\" \"web\"", "");
        await old.RunAsync($"crux apply {flock.Write("caller.khan", caller)} --wait");
        var pids = await ReadPidsAsync(old);
        var blocked = mixed.Shell(Release.Today, flock.Nodes[2]);
        await blocked.RunAsync(
            """
            nft add table inet block
            nft 'add chain inet block in { type filter hook input priority 0; }'
            nft add rule inet block in udp dport 23124 drop
            """
        );

        await UpgradeAsync(flock, mixed);

        await today.UntilAsync(Says("crux status", "wait for the links of node1, node2, node3"));
        await today.UntilAsync(Says("crux doctor node3", "Allow UDP port 23124"));
        await today.RunAsync(Says("crux doctor", "Allow UDP port 23124"));
        Assert.DoesNotContain(Offer, await today.RunAsync("crux status"));
        await blocked.RunAsync("nft delete table inet block");
        foreach (var node in flock.Nodes)
            await mixed.Shell(Release.Today, node).UntilAsync(Says("crux status", $"{Offer} caller1 --wait"));
        Assert.Equal(pids, await ReadPidsAsync(old));
        Assert.DoesNotContain("links-unproved", await today.RunAsync("crux members --json"));

        foreach (var service in (string[])[first, second])
        {
            await today.RunAsync($"crux restart {service} --wait");
            await AssertNoCallFailedAsync(today);
        }

        await AssertPeersSeeAddressesAsync(flock, today);
        await today.UntilAsync($"! {Says("crux status", "no address")}");
    }

    /// <summary>Goes through each mix of a daemon and a launcher, and starts instances in each.</summary>
    private static async Task UpgradeAsync(RunningFlock flock, MixedFlock mixed)
    {
        var (old, nodes) = (mixed.Shell(Release.Old), flock.Nodes);
        Figure.Note("== node1 has a new daemon, and node2 a new launcher");
        await mixed.UpgradeDaemonAsync(nodes[0]);
        await mixed.UpgradeLauncherAsync(nodes[1]);
        await StartAndCallAsync(flock, old);

        Figure.Note("== Only node3 is old");
        await mixed.UpgradeLauncherAsync(nodes[0]);
        await mixed.UpgradeDaemonAsync(nodes[1]);
        await StartAndCallAsync(flock, old);
        await mixed.ElectAsync(Release.Today);
        await mixed.Shell(Release.Today).UntilAsync(Says("crux status", "daemon and launcher on node3"));

        Figure.Note("== All nodes are upgraded");
        await mixed.UpgradeAsync(nodes[2]);
        await AssertNoCallFailedAsync(old);
    }

    /// <summary>A new instance on each node calls the running ones, and the one on the old node calls a new one.</summary>
    private static async Task StartAndCallAsync(RunningFlock flock, OperatorShell shell)
    {
        var late = Statement("late1 x3 apart node", "\"serve\" \"late\"", $"{Serves}\nuses near1 as near");
        var near = Statement("near1 where name == \"node1\"", "\"serve\" \"near\"", Serves);
        await shell.RunAsync($"crux apply {flock.Write("late.khan", $"{late}\n{near}")} --wait");
        foreach (var node in flock.Nodes)
        {
            var call = $"crux exec late1 --node {node.Name} -- python3 peer.py call";
            await shell.RunAsync($"{call} web 10; {call} near 2");
        }
        await shell.RunAsync("crux delete late --wait");
        await AssertNoCallFailedAsync(shell);
    }

    private static async Task AssertPeersSeeAddressesAsync(RunningFlock flock, OperatorShell shell)
    {
        var caller = Assert.Single(await ReadAddressesAsync("caller1"));
        var answers = await shell.RunAsync("crux exec caller1 -- python3 peer.py call web 40");
        Assert.Equal(
            (await ReadAddressesAsync("web1")).Select(target => $"one {target} {caller}").Order(),
            AddressTests.Lines(answers).Distinct().Order()
        );

        async Task<IEnumerable<string?>> ReadAddressesAsync(string service) =>
            (await flock.JsonAsync("ps", service))
                .GetProperty("instances")
                .EnumerateArray()
                .Select(instance => instance.GetProperty("privateAddress").GetString());
    }

    // It waits for more calls first, so a caller that hangs fails too. The logs of replaced instances are still there.
    private static async Task AssertNoCallFailedAsync(OperatorShell shell)
    {
        const string logs =
            "grep -rhsI -e 'one [0-9]' -e 'failed [0-9]' node1.state/launcher/instances --include 'log*'";
        var before = int.Parse(await shell.RunAsync($"{logs} | wc -l"), null);
        await shell.UntilAsync($"[ $({logs} | wc -l) -gt {before + 50} ]");
        Assert.Empty(await shell.RunAsync($"{logs} | grep failed || true"));
    }

    private static Task<string> ReadPidsAsync(OperatorShell shell) =>
        shell.RunAsync("""for it in caller1 web1; do crux ps $it --json | grep -o '"pid":[0-9]*'; done""");

    private static string Says(string command, string text) =>
        $"""{command} 2>&1 | tr -s ' \n' ' ' | grep -F '{text}'""";

    private static string Statement(string head, string arguments, string lines) =>
        $$"""
            run {{head}} {
              exec "/usr/bin/python3" "-u" "peer.py" {{arguments}}
              file "peer.py" from "peer.py"
              network private
              uses web1 as web
              watch 0s
              {{lines}}
            }
            """;
}
