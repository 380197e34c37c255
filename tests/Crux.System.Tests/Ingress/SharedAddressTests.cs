using Crux.System.Tests.Lab;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Ingress;

/// <summary>Three ingress nodes share an address of each family. The fourth node is the client, and runs the service.</summary>
[Trait("Length", "Long")]
public sealed class SharedAddressTests
{
    private const string V4 = "10.77.0.100",
        V6 = "fd00:77::100";

    private const string List = $$"""
        ingress on name != "node4" {
          address "{{V4}}"
          address "{{V6}}"
        }
        run web1 where name == "node4" {
          exec "/usr/bin/python3" "server.py"
          file "server.py" from "server.py"
          env WORD = "one"
          port http
          route "http://shop.internal" to http
        }
        """;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_address_follows_a_drain_a_hung_gateway_a_partition_and_a_power_cut()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Only root can add an address.");
        await using var flock = await RunningFlock.CreateAsync(4);
        var site = new Site(flock);
        await site.StartAsync();

        var drained = await site.SettleAsync();
        await site.Client.RunAsync($"crux node drain {drained.Name} --wait");
        Assert.NotEqual(drained, await site.SettleAsync(without: drained));
        await site.Client.RunAsync($"crux node undrain {drained.Name}");

        var hung = await site.SettleAsync();
        var gateway = Assert.Single(flock.Pids($"{hung.Program} gateway", hung));
        await site.Client.RunAsync($"kill -STOP {gateway}");
        var successor = await site.SettleAsync(without: hung);
        await site.Client.RunAsync($"kill -CONT {gateway}");
        Assert.Equal(successor, await site.SettleAsync());

        // The cut-off holder keeps its carrier, and so the address.
        await site.PlugAsync(successor, "nomaster");
        await site.SettleAsync(without: successor, isCutOff: true);
        await site.On(successor).RunAsync($"ip address | grep {V4}");
        await site.PlugAsync(successor, "master br0");

        var last = await site.SettleAsync();
        await last.Host.SetLinkAsync(up: false, Cancel);
        await flock.PowerOffAsync(last);
        await site.SettleAsync(without: last);
    }

    [Fact]
    public async Task The_address_of_another_machine_is_refused_while_that_is_off_and_after_restarts_until_the_list_changes()
    {
        Assert.SkipUnless(OperatorShell.IsMachinesRoot, "Only root can add an address.");
        await using var flock = await RunningFlock.CreateAsync(4);
        var client = new Site(flock).Client;
        await flock.StartAndSealAsync();
        await client.RunAsync($"ip address add {V4}/24 dev eth0");
        var list = $$"""ingress on name != "node4" { address "{{V4}}" }""";
        flock.Write("site.khan", list);
        await client.RunAsync("crux apply site.khan");
        const string AllRefuse = "[ $(crux ingress --json | grep -o 'machine is off' | wc -l) = 3 ]";
        await client.UntilAsync(AllRefuse);
        var unheld = $@"{V4}\s+is\s+down\s+even\s+now";
        Assert.Matches(unheld, await client.RunAsync("crux whatif any", expected: 1));
        Assert.Matches(unheld, await client.RunAsync("crux doctor --production", expected: 1));

        await client.RunAsync($"ip address delete {V4}/24 dev eth0");
        await flock.PowerOffAsync([.. flock.Nodes.Take(3)]);
        foreach (var node in flock.Nodes.Take(3))
            RunningFlock.Start(node);
        await client.UntilAsync(AllRefuse);
        await client.RunAsync($"! ping -c 1 -w 4 {V4}");

        flock.Write("site.khan", $"# The old server has gone.\n{list}");
        Assert.Matches($@"node\d\s+holds\s+{V4}", await client.RunAsync("crux apply site.khan --wait"));
    }

    private sealed class Site(RunningFlock flock)
    {
        public OperatorShell Client => On(flock.Nodes[3]);

        public OperatorShell On(FulcrumHost node) => new(flock, node, flock.Flock.Lab.Directory.FullName);

        public async Task StartAsync()
        {
            foreach (var (index, node) in flock.Nodes.Index())
                await On(node).RunAsync($"ip address add fd00:77::{index + 1}/64 dev eth0 nodad");
            await flock.StartAndSealAsync();
            flock.Write("server.py", WebPrograms.Server);
            flock.Write("site.khan", List.Replace(V4, "10.77.0.4", StringComparison.Ordinal));
            Assert.Matches(@"address\s+of\s+node4", await Client.RunAsync("crux apply site.khan", 5));
            flock.Write("site.khan", List);
            Assert.Matches($@"node\d\s+holds\s+{V4}", await Client.RunAsync("crux apply site.khan --wait"));
        }

        public async Task PlugAsync(FulcrumHost node, string how)
        {
            var ip = flock.Flock.Lab.Start("plug", "ip", ["link", "set", node.Host.Port, .. how.Split(' ')]);
            Assert.Equal(0, await ip.WaitForExitAsync(RunningFlock.Limit, Cancel));
        }

        /// <summary>Waits until one kernel has each address, and the client has been told. Returns the holder of the first.</summary>
        /// <param name="without">A node that must not be the holder. With none, all must be ready to take over.</param>
        public async Task<FulcrumHost> SettleAsync(FulcrumHost? without = null, bool isCutOff = false)
        {
            if (without is null)
                await Client.UntilAsync(@"[ $(crux ingress | grep -cE ' node. +node., node.$') = 2 ]");
            var holders = new List<FulcrumHost>();
            foreach (var (address, host) in ((string, string)[])[(V4, V4), (V6, $"[{V6}]")])
            {
                var reachable = flock.Nodes.Where(node => !(isCutOff && node == without)).ToList();
                holders.Add(await WhenHeldAsync(address, reachable, without));
                // An entry that is stale would mend itself in time, so this looks before the client sends anything.
                var mac = (await On(holders[^1]).RunAsync("cat /sys/class/net/eth0/address")).Trim();
                await Client.UntilAsync($"! ip neighbour show {address} | grep lladdr | grep -v {mac}");
                await Client.UntilAsync($"curl -gsf -m 2 -H 'Host: shop.internal' http://{host}/ | grep -x one");
            }
            return holders[0];
        }

        private async Task<FulcrumHost> WhenHeldAsync(string address, List<FulcrumHost> nodes, FulcrumHost? without)
        {
            List<FulcrumHost> found = [];
            await Eventually.HoldsAsync(
                RunningFlock.Limit,
                async () =>
                {
                    var shown = await Task.WhenAll(
                        nodes.Select(node => On(node).RunAsync($"ip address show to {address}"))
                    );
                    found = [.. nodes.Where((_, index) => shown[index].Length > 0)];
                    var names = string.Join(", ", found.Select(node => node.Name));
                    return found is [var only] && only != without ? null : $"{address} is on: {names}";
                },
                Cancel
            );
            return found[0];
        }
    }
}
