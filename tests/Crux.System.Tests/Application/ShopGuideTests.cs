using Crux.System.Tests.Lab;
using Crux.System.Tests.Manual;
using Crux.System.Tests.Networks;
using Crux.System.Tests.Running;

namespace Crux.System.Tests.Application;

/// <summary>Follows the guide to a whole application on three nodes, with nginx, Python, PostgreSQL and Redis, while customers place orders.</summary>
public sealed class ShopGuideTests
{
    internal const string Page = "docs/guides/application.md";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    [Trait("Length", "Long")]
    public async Task The_shop_is_scaled_deployed_and_rolled_back_with_no_failed_order_and_keeps_all_through_a_new_password_and_a_move()
    {
        await using var site = await NetworkSite.StartAsync();
        foreach (var (tag, build) in ShopImages.All)
            await site.PushAsync(tag, build);
        await site.Shell.RunAsync($"cp -r {ShopImages.Sources}/shop .");
        var sections = (await File.ReadAllTextAsync(Path.Combine(Programs.Root, Page), Cancel)).Split("\n## ");
        var (start, changes, outages) = (sections[1], sections[2..5], sections[5..]);

        await FollowAsync(site, start);
        var load = await StartLoadAsync(site);
        foreach (var section in changes)
            await FollowAsync(site, section);
        Assert.DoesNotContain(Order.ReadAll(load.Out), order => order.HasFailed);
        foreach (var section in outages)
            await FollowAsync(site, section);
        load.Signal(LabSignal.Kill);

        var placed = Order.ReadAll(load.Out).Where(order => !order.HasFailed).Select(order => order.Result).ToList();
        var rows = await site.Shell.RunAsync("crux exec shop-db -- psql -U shop -Atc 'select id from orders'");
        var files = await site.Shell.RunAsync("crux exec shop-nginx -- /bin/busybox ls /srv/media");
        Assert.InRange(placed.Count, 100, int.MaxValue);
        Assert.Empty(placed.Except(rows.Split('\n')));
        Assert.Empty(placed.Select(number => $"{number}.txt").Except(files.Split('\n')));
    }

    private static async Task<LabProcess> StartLoadAsync(NetworkSite site) =>
        site.Shell.Start($"exec python3 {ShopImages.Sources}/load.py {await FindSiteAsync(site)}");

    // Empty until nginx has a node.
    private static async Task<string> FindSiteAsync(NetworkSite site)
    {
        var node = (await site.Flock.PsAsync()).Find(it => it.Name == "shop-nginx")?.Node;
        return node is null ? "" : $"http://{site.Flock.Nodes.Single(it => it.Name == node).Host.Address}";
    }

    private static async Task FollowAsync(NetworkSite site, string section)
    {
        foreach (var step in PageStep.Read(section))
        {
            var script = $"cd shop; export HOME=$LAB/home SITE={await FindSiteAsync(site)}\n{step.Command}";
            if (step.MayRepeat)
                await Eventually.HoldsAsync(
                    RunningFlock.Limit,
                    async () => step.MissingIn(await site.Shell.RunAsync($"{script} || true")),
                    Cancel
                );
            else
                Assert.Null(step.MissingIn(await site.Shell.RunAsync(script, step.Fails ? 1 : 0)));
        }
    }
}
