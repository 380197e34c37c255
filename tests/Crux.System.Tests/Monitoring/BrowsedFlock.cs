using Crux.System.Tests.Running;

namespace Crux.System.Tests.Monitoring;

/// <summary>A sealed flock of real daemons, and its dashboard in Chromium with the root key.</summary>
internal sealed class BrowsedFlock(RunningFlock flock, DashboardRun dashboard) : IAsyncDisposable
{
    public static async Task<BrowsedFlock> StartAsync(int nodes)
    {
        var flock = await RunningFlock.CreateAsync(nodes);
        try
        {
            await flock.StartAndSealAsync();
            await flock.UntilAsync(["lists"], _ => true);
            var directory = flock.Flock.Lab.Directory;
            var dashboard = await DashboardRun.StartAsync(
                directory,
                flock.Asked.Socket,
                TestContext.Current.CancellationToken,
                "--operator-key",
                directory.In("lab.operator")
            );
            return new(flock, dashboard);
        }
        catch
        {
            await flock.DisposeAsync();
            throw;
        }
    }

    /// <summary>Applies the list "shop", and signs in.</summary>
    public async Task<(RunningFlock Flock, DashboardRun Dashboard)> OpenAsync(string list)
    {
        await flock.CruxAsync("apply", flock.Write("shop.khan", list), "--wait");
        await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
        await dashboard.ShowsAsync($"Nodes {flock.Nodes.Count}");
        return (flock, dashboard);
    }

    public async ValueTask DisposeAsync()
    {
        await dashboard.DisposeAsync();
        await flock.DisposeAsync();
    }
}
