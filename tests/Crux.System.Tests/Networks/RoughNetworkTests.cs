using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;
using static Crux.System.Tests.Networks.AddressTests;

namespace Crux.System.Tests.Networks;

/// <summary>The services of <see cref="AddressTests"/> on networks as sites have them.</summary>
[Trait("Length", "Long")]
public sealed class RoughNetworkTests
{
    private const string Doctor = "crux doctor 2>&1 | tr -s ' \n' ' '",
        Both = $"{Peer} call web 60 2>/dev/null | sort -u | wc -l | grep -x 2";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_blocked_port_is_named_and_a_path_that_drops_large_packets_carries_all()
    {
        await using var site = await NetworkSite.StartAsync(it => FilterAsync(it.Shells[1], "udp dport 23124 drop"));
        await site.ApplyAsync("calls.khan");
        var far = (await site.FindAsync("web1")).Single(it => it.Node == "node2").Address;
        await site.Shell.UntilAsync($"{Doctor} | grep 'on node2 can.t call each other.*Allow UDP port 23124'");

        // As a tunnel of the site does that sends no ICMP.
        await FilterAsync(site.Shells[1], "udp dport 23124 meta length gt 1390 drop");
        await FilterAsync(site.Shells[0], "udp dport 23124 meta length gt 1390 drop");
        await site.Shell.UntilAsync($"! {Doctor} | grep 'call each other'");
        await site.Shell.UntilAsync($"{site.Flock.Nodes[0].EnterRouter()} ip route get {far} | grep 'mtu 1320'");

        await site.Shell.RunAsync($"{Peer} call {far} 1 3000000; {Peer} send {far} 1300 1472 9000");
    }

    [Fact]
    public async Task Calls_avoid_a_link_that_falls_silent_and_return_after_a_partition_before_the_node_does()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.ApplyAsync("calls.khan");
        var far = (await site.FindAsync("web1")).Single(it => it.Node == "node3").Address;
        await site.Shell.UntilAsync(Both);

        await FilterAsync(site.Shells[2], "udp dport 23124 drop");
        await site.Shell.UntilAsync($"{Peer} call web 30 2>/dev/null");
        await site.Shells[2].RunAsync("nft delete table inet site");
        await site.Shell.UntilAsync(Both);

        var held = site.Shell.Start($"{await DetachedPeerAsync(site)} hold {far}");
        await WhenPrintedAsync(held, "one");
        await site.Flock.Nodes[2].Host.SetLinkAsync(up: false, Cancel);
        await WhenPrintedAsync(held, "reset");
        await FilterAsync(site.Shells[2], "udp dport 23123 drop");
        await site.Flock.Nodes[2].Host.SetLinkAsync(up: true, Cancel);
        await site.Shell.UntilAsync($"{Peer} call {far} 2>/dev/null");
        Assert.DoesNotContain("node3", await site.Shell.RunAsync("crux members | grep -w alive"));
    }

    [Fact]
    public async Task A_node_avoids_a_range_that_its_site_uses_and_may_change_its_address()
    {
        await using var site = await NetworkSite.StartAsync(it =>
            it.Shells[1].RunAsync("ip route add 10.208.0.0/12 dev eth0")
        );
        await site.ApplyAsync("calls.khan");
        Assert.StartsWith("172.", (await site.FindAsync("web1")).Single(it => it.Node == "node2").Address);
        await site.Shell.UntilAsync(Both);
        var moved = site.Flock.Nodes[2];
        var address = (await site.FindAsync("web1")).Single(it => it.Node == moved.Name).Address;
        var held = site.Shell.Start($"{await DetachedPeerAsync(site)} hold {address}");
        await WhenPrintedAsync(held, "one");

        moved.Process.Signal(LabSignal.Terminate);
        await moved.Process.WaitForExitAsync(RunningFlock.Limit, Cancel);
        await site.Shells[2].RunAsync("ip address delete 10.77.0.3/24 dev eth0; ip address add 10.77.0.33/24 dev eth0");
        RunningFlock.Start(moved);

        await site.Shell.UntilAsync($"crux members | grep 10.77.0.33 && {Peer} call {address} 2>/dev/null");
        await site.Shell.UntilAsync(Both);
    }

    [Fact]
    public async Task An_idle_connection_outlasts_the_timers_and_a_lost_router_or_link_comes_back()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.ApplyAsync("calls.khan");
        var first = site.Flock.Nodes[0];
        var shell = site.Shell;
        var held = shell.Start($"{await DetachedPeerAsync(site)} hold {await ResolveAsync(site, "web")}");
        await WhenPrintedAsync(held, "one");

        // After an hour the machines have forgotten the link's flow, and its session has expired. The routers remember for days.
        var entry = await shell.RunAsync($"{first.EnterRouter()} conntrack -L -p tcp --state ESTABLISHED 2>/dev/null");
        Assert.Matches(@"^tcp +6 17\d{5} ESTABLISHED", entry);
        foreach (var other in site.Shells)
            await other.RunAsync("conntrack -F");
        await shell.RunAsync($"kill -KILL {Assert.Single(site.Flock.Pids("/usr/bin/wireguard-go", first))}");
        await shell.UntilAsync(Both);
        await shell.RunAsync("touch speak");
        await WhenPrintedAsync(held, "still here");

        var launcher = Assert.Single(site.Flock.Pids(Programs.LauncherOf(Programs.Fulcrum), first));
        await shell.RunAsync($"kill -KILL {launcher} {first.EnterRouter().Split(' ')[^1]}");
        await shell.UntilAsync(Both);
        await shell.UntilAsync($"{Caller} busybox wget -qO- http://open/");
    }

    [Fact]
    public async Task Calls_go_on_without_a_leader_also_after_a_reboot()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.ApplyAsync("calls.khan");
        var name = await ResolveAsync(site, "web");
        var caller = (await site.FindAsync("caller1"))[0].Address;
        var far = (await site.FindAsync("web1")).Single(it => it.Node == "node2").Address;
        var peer = await DetachedPeerAsync(site);

        // One voter of three is left, and the other machines still answer.
        foreach (var node in site.Flock.Nodes.Skip(1))
            node.Process.Signal(LabSignal.Kill);
        await site.Shell.UntilAsync("crux status | grep '^leader *no'");
        Assert.Equal(2, Lines(await site.Shell.RunAsync($"{peer} call {name} 60")).Distinct().Count());

        await site.Flock.PowerOffAsync(site.Flock.Nodes);
        RunningFlock.Start(site.Flock.Nodes[0]);
        RunningFlock.Start(site.Flock.Nodes[1]);
        var inside =
            $"nsenter --net -t $(pgrep -xf '/bin/sleep 7300' | while read pid; do grep -qF {caller} /proc/$pid/net/fib_trie && echo $pid; done)";
        await site.Shell.UntilAsync($"{inside} python3 peer.py call {name} 2>/dev/null | grep -x 'one {far} {caller}'");
    }

    [Fact]
    public async Task What_a_limit_drops_is_counted_and_named()
    {
        await using var site = await NetworkSite.StartAsync(it =>
            it.Shell.RunAsync(
                "echo nameserver 10.77.0.200 >resolv.conf; mount --bind resolv.conf /etc/resolv.conf; ip neighbour add 10.77.0.200 lladdr 02:00:00:00:00:01 dev eth0"
            )
        );
        await site.Shell.RunAsync("sed -i 's/^  port talk.*/&\\n  ports all/' calls.khan");
        await site.ApplyAsync("calls.khan");
        var held = site.Shell.Start($"{await DetachedPeerAsync(site)} hold {await ResolveAsync(site, "web")}");
        await WhenPrintedAsync(held, "one");

        // The machine's name server never answers.
        await site.Shell.RunAsync($"{Peer} flood");

        await site.Shell.UntilAsync($"{Doctor} | grep 'too many name queries'");
        await site.Shell.RunAsync($"{Caller} dig +short web | grep ^10");

        // Each namespace has that limit for itself, so the machine's own table stays as it is.
        var far = (await site.FindAsync("web1"))[0].Address;
        await site.Shell.RunAsync($"{Peer} scatter {far} $(($(cat /proc/sys/net/netfilter/nf_conntrack_max) + 50000))");

        await site.Shell.UntilAsync($"{Doctor} | grep 'table of tracked connections was full.*nf_conntrack_max'");
        await site.Shell.UntilAsync($"touch speak; {Peer} call web");
        await WhenPrintedAsync(held, "still here");
    }

    private static Task<string> FilterAsync(OperatorShell shell, string rule) =>
        shell.RunAsync(
            $"""
            nft 'add table inet site; flush table inet site; add chain inet site in {"{ type filter hook input priority 0; }"}'
            nft add rule inet site in {rule}
            """
        );
}
