using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Networks;

/// <summary>A caller on the first node, and a service on the other two. <c>Projects/peer.py</c> is both.</summary>
public sealed class AddressTests
{
    public const string Caller = "crux exec caller1 --",
        Peer = $"{Caller} python3 -u peer.py";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task Names_and_addresses_work_across_nodes_and_no_call_fails_in_an_update_or_a_restart()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.ApplyAsync("calls.khan");

        await CallAsync(site);
        await StayOutAsync(site);
        await UpdateBehindPoolAsync(site);
        await UpdateAndRestartUnderLoadAsync(site);
        await RevokeAsync(site);
        await LoseMachineAsync(site);
    }

    public static string[] Lines(string output) => output.Split('\n', StringSplitOptions.RemoveEmptyEntries);

    internal static Task WhenPrintedAsync(LabProcess process, string text) =>
        Eventually.HoldsAsync(
            RunningFlock.Limit,
            () => process.Out.Contains(text, StringComparison.Ordinal) ? null : process.Story,
            Cancel
        );

    /// <summary>A command that runs <c>peer.py</c> in the caller's network, and does not end with a daemon.</summary>
    internal static async Task<string> DetachedPeerAsync(NetworkSite site) =>
        $"exec nsenter --net -t {(await site.Flock.PsAsync("caller1"))[0].Pid} python3 -u peer.py";

    internal static async Task<string> ResolveAsync(NetworkSite site, string name) =>
        (await site.Shell.RunAsync($"{Caller} dig +short {name}")).Trim();

    private static async Task CallAsync(NetworkSite site)
    {
        var caller = (await site.FindAsync("caller1"))[0].Address;
        var web = (await site.FindAsync("web1")).ConvertAll(it => it.Address);
        var shell = site.Shell;
        await shell.RunAsync(
            """
            nft add table inet watch
            nft 'add chain inet watch out { type filter hook postrouting priority 300; }'
            nft add rule inet watch out oifname eth0 ip daddr 10.208.0.0/12 counter
            """
        );

        var answers = Lines(await shell.RunAsync($"{Peer} call web 60"));

        Assert.Equal(web.Select(address => $"one {address} {caller}").Order(), answers.Distinct().Order());
        Assert.Equal($"one {web[1]} {caller}\n", await shell.RunAsync($"{Peer} call web1-1 1 3000000"));
        Assert.Equal(
            ((int[])[1, 1_432, 1_472, 9_000, 65_000]).Select(size => $"one {web[0]} {caller} {size}"),
            Lines(await shell.RunAsync($"{Peer} send {web[0]} 1 1432 1472 9000 65000"))
        );
        await shell.RunAsync($"{Caller} ping -c 1 web; {Caller} ping -c 1 {web[1]}");
        Assert.Equal(web.Order(), Lines(await shell.RunAsync($"{Caller} dig +short +tcp tasks.web")).Order());
        Assert.Equal("web1-0.", await ResolveAsync(site, $"-x {web[0]}"));

        // Its own name means an instance itself, and it knows the address that others have for that name.
        var name = await ResolveAsync(site, "web");
        const string Inside = "crux exec web1.0 --";
        Assert.Equal($"{web[0]}\n", await shell.RunAsync($"{Inside} dig +short web"));
        Assert.Equal(
            new[] { $"one {web[0]} 169.254.1.3", $"one {web[1]} {web[0]}" }.Order(),
            Lines(await shell.RunAsync($"{Inside} python3 peer.py call {name} 60")).Distinct().Order()
        );

        // With the machine's usual buffer, one busy stream would lose packets before wireguard-go reads them.
        await shell.UntilAsync("! ss -Hlump sport 23124 | grep -A 1 wireguard-go | grep skmem | grep -v rb8388608");

        // A service on the machine's network has no address, so its name leads to the gateway.
        Assert.Equal("open\n", await shell.RunAsync($"{Caller} busybox wget -qO- http://open/"));
        await shell.RunAsync($"{Caller} busybox nc -w 1 10.208.0.1 80 || true");
        Assert.Contains("packets 0 ", await shell.RunAsync("nft list table inet watch"));
    }

    private static async Task StayOutAsync(NetworkSite site)
    {
        var stranger = (await site.FindAsync("stranger1"))[0].Address;
        foreach (
            var address in (await site.FindAsync("web1"))
                .Select(it => it.Address)
                .Append(await ResolveAsync(site, "web"))
        )
            Assert.Contains(
                "refused",
                await site.Shell.RunAsync($"crux exec stranger1 -- busybox nc {address} 8000", 1)
            );
        Assert.Contains("refused", await site.Shell.RunAsync($"{Caller} busybox nc web 5999", 1));
        await site.Shell.RunAsync($"{Caller} ping -c 1 -W 1 {stranger}", 1);
    }

    private static async Task UpdateBehindPoolAsync(NetworkSite site)
    {
        string[] urls = ["http://10.77.0.1:8080/gateway", "http://10.77.0.1:8080/name"];
        await site.ApplyAsync("pool.khan");
        var load = site.Shell.Start($"exec python3 peer.py post {string.Join(' ', urls)}");
        foreach (var url in urls)
            await WhenPrintedAsync(load, $"{url} one");

        await site.Shell.RunAsync("""sed -i 's/"one"/"two"/' pool.khan""");
        await site.ApplyAsync("pool.khan");
        foreach (var url in urls)
            await WhenPrintedAsync(load, $"{url} two");
        await site.Shell.RunAsync("touch enough");

        Assert.Equal(0, await load.WaitForExitAsync(RunningFlock.Limit, Cancel));
        var expected = urls.SelectMany(url => new[] { $"{url} one whole", $"{url} two whole" });
        Assert.Equal(expected, Lines(load.Out).Distinct().Order());
        await site.Shell.RunAsync("rm enough; crux delete pool --wait");
    }

    private static async Task UpdateAndRestartUnderLoadAsync(NetworkSite site)
    {
        var name = await ResolveAsync(site, "web");
        var peer = await DetachedPeerAsync(site);
        var before = await site.Shell.RunAsync($"{Peer} send web 1");
        var load = site.Shell.Start($"{peer} load {name}");
        await WhenPrintedAsync(load, "one");

        await site.Shell.RunAsync("""sed -i 's/"one"/"two"/' calls.khan""");
        await site.ApplyAsync("calls.khan");
        Assert.StartsWith("one", before);
        Assert.StartsWith("two", await site.Shell.RunAsync($"{Peer} send web 1"));
        var held = site.Shell.Start($"{peer} hold {name}");
        await WhenPrintedAsync(held, "two");
        foreach (var node in site.Flock.Nodes.Take(2))
            await RestartDaemonAndLauncherAsync(site, node);
        await site.Shell.UntilAsync($"{Peer} call web 60 | sort -u | wc -l | grep -x 2");
        await site.Shell.RunAsync("touch enough speak");

        Assert.Equal(0, await load.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.Equal([], Lines(load.Out).Where(line => line.StartsWith("failed", StringComparison.Ordinal)));
        Assert.Equal(0, await held.WaitForExitAsync(RunningFlock.Limit, Cancel));
        Assert.EndsWith("still here\n", held.Out);
        Assert.Equal(name, await ResolveAsync(site, "web"));
        await site.Shell.RunAsync("rm speak");
    }

    private static async Task RestartDaemonAndLauncherAsync(NetworkSite site, FulcrumHost node)
    {
        var launcher = Assert.Single(site.Flock.Pids(Programs.LauncherOf(Programs.Fulcrum), node));
        node.Process.Signal(LabSignal.Kill);
        await node.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        await site.Shell.RunAsync($"kill -KILL {launcher}");
        RunningFlock.Start(node);
        await site.Flock.Flock.WhenWholeAsync(site.Flock.Nodes, RunningFlock.Limit, Cancel);
    }

    private static async Task RevokeAsync(NetworkSite site)
    {
        var held = site.Shell.Start($"{Peer} hold web");
        await WhenPrintedAsync(held, "two");

        await site.Shell.RunAsync("crux trust allow other1 web1");
        await site.Shell.UntilAsync($"! {Peer} call web 2>/dev/null");

        await WhenPrintedAsync(held, "reset");
        await site.Shell.UntilAsync($"! {Peer} call web 2>/dev/null && crux calls | grep 'caller1 *web1 *refused'");
        await site.Shell.RunAsync("crux trust allow caller1 web1");
        await site.Shell.UntilAsync($"{Peer} call web 20");
    }

    private static async Task LoseMachineAsync(NetworkSite site)
    {
        var doomed = (await site.FindAsync("web1")).Single(it => it.Node == "node3").Address;
        var held = site.Shell.Start($"{await DetachedPeerAsync(site)} hold {doomed}");
        await WhenPrintedAsync(held, "two");

        await site.CutPowerAsync(site.Flock.Nodes[2]);

        await WhenPrintedAsync(held, "reset");
        Assert.DoesNotContain(doomed + " ", await site.Shell.RunAsync($"{Peer} call web 30"));
    }
}
