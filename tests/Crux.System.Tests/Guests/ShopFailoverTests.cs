using Crux.System.Tests.Application;
using Crux.System.Tests.Lab;

namespace Crux.System.Tests.Guests;

/// <summary>The shop's Compose file in containers, with the real DRBD, for a client that knows one address.</summary>
[Trait("Length", "Long")]
public sealed class ShopFailoverTests
{
    private const string Address = "10.77.0.100",
        Host = "shop.internal";

    private const string Redundancy = $$"""
        x-crux: |
          copies 2 size 256MiB
          ingress on all {
            address "{{Address}}"
          }

        """;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(3);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public Task The_shop_takes_orders_while_each_machine_is_off_in_turn_and_loses_none() =>
        GuestStory.RunAsync(async site =>
        {
            await site.StartFlockAsync();
            await GuestRegistry.StartAsync(site, ShopImages.All.Where(it => it.Tag != "shop:2"));
            await site.DoAsync("crux", "apply", await WriteProjectAsync(site));
            await WhenNoMachineMattersAsync(site);
            var load = site.Start("client", "python3", $"{ShopImages.Sources}/load.py", $"http://{Address}", Host, "1");
            await WhenOrderedAsync(site, load);

            // The database's first, while what its entrypoint has written may still be in memory only.
            var first = await FindDatabaseAsync(site);
            foreach (var node in GuestSite.Nodes.OrderBy(it => it != first))
            {
                var start = Order.Now;
                await site.DoAsync("off", $"{node}");
                await WhenOrderedAsync(site, load);
                await site.DoAsync("on", $"{node}");
                await WhenNoMachineMattersAsync(site);
                await WhenOrderedAsync(site, load);
                Figure.Note(
                    $"node{node} was off, and has returned: orders paused for {LongestPause(load, start):0.0} s"
                );
            }

            load.Signal(LabSignal.Kill);
            var placed = Order.ReadAll(load.Out).Where(it => !it.HasFailed).Select(it => it.Result).ToList();
            string[] query = ["psql", "-U", "shop", "-Atc", "select id from orders"];
            var rows = await site.DoAsync(["crux", "exec", "shop-db", "--", .. query]);
            Figure.Note($"{placed.Count} orders were placed");
            Assert.Distinct(placed);
            Assert.Empty(placed.Except(rows.Split('\n')));
            var file = await site.DoAsync("client", "curl", "-fsH", $"Host: {Host}", $"{Address}/static/version.txt");
            Assert.Equal("1\n", file);
        });

    // Adds only lines of x-crux.
    private static async Task<string> WriteProjectAsync(GuestSite site)
    {
        const string Ports = "    ports: [\"80:80\"]\n";
        const string Variables =
            "TAG=1\nDB_PASSWORD=pear\nREPORTING_PASSWORD=plum\nREDIS_PASSWORD=fig\nSECRET_KEY=lime\n";
        await site.DoAsync("client", "cp", "-r", $"{ShopImages.Sources}/shop", site.Folder);
        await File.WriteAllTextAsync(Path.Combine(site.Folder, "shop/.env"), Variables, Cancel);
        var path = Path.Combine(site.Folder, "shop/compose.yaml");
        var text = await File.ReadAllTextAsync(path, Cancel);
        var routed = text.Replace(Ports, $"{Ports}    x-crux: [route \"http://{Host}\"]\n", StringComparison.Ordinal);
        await File.WriteAllTextAsync(path, Redundancy + routed, Cancel);
        return path;
    }

    private static async Task<int> FindDatabaseAsync(GuestSite site)
    {
        var instances = await site.CruxAsync("ps", "shop-db");
        return GuestSite.Nodes.Single(node => instances.Contains($" node{node} ", StringComparison.Ordinal));
    }

    private static Task<TimeSpan> WhenNoMachineMattersAsync(GuestSite site) =>
        Eventually.HoldsAsync(
            2 * GuestSite.Limit,
            async () =>
            {
                await Task.Delay(LookPeriod, Cancel);
                var answer = site.Start("crux", "whatif", "any");
                await answer.WaitForExitAsync(GuestSite.Limit, Cancel);
                return answer.Out.Contains("none of 3", StringComparison.Ordinal) ? null : answer.Story;
            },
            Cancel
        );

    private static Task<TimeSpan> WhenOrderedAsync(GuestSite site, LabProcess load)
    {
        var since = Order.Now;
        return Eventually.HoldsAsync(
            GuestSite.Limit,
            () =>
            {
                var orders = Order.ReadAll(load.Out).FindAll(it => it.Start > since);
                var isPlaced = orders.Exists(it => !it.HasFailed);
                return isPlaced ? null : $"No order is placed: {orders.LastOrDefault()}\n{site.ReadLogs()}";
            },
            Cancel
        );
    }

    private static double LongestPause(LabProcess load, double since)
    {
        var ends = Order.ReadAll(load.Out).Where(it => !it.HasFailed && it.End > since).Select(it => it.End).ToList();
        return ends.Prepend(since).Zip(ends, (before, after) => after - before).Max();
    }
}
