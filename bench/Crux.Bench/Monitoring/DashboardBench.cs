using System.Globalization;
using Crux.Monitoring.Tests;
using Crux.System.Tests.Lab;
using Crux.System.Tests.Monitoring;

namespace Crux.Bench.Monitoring;

/// <summary>The dashboard's first view of a large flock, and what scraping costs an idle node.</summary>
internal static class DashboardBench
{
    private const int Views = 3,
        WarmUpScrapes = 3,
        Scrapes = 10;

    // The time since the navigation began, once a frame with every node in its final colour has been painted.
    private const string WhenDrawn = """
        async nodes => {
          while (document.querySelectorAll('.node:not(.quiet)').length < nodes) await new Promise(requestAnimationFrame);
          await new Promise(requestAnimationFrame);
          await new Promise(resolve => setTimeout(resolve));
          return performance.now() / 1000;
        }
        """;

    private static readonly TimeSpan ScrapePeriod = TimeSpan.FromSeconds(15);

    public static Bench Bench { get; } =
        new(
            "dashboard",
            "A new Chromium opens a new crux dashboard, which asks a node that replays a generated flock. Then two idle sealed flocks of three run side by side, and Prometheus scrapes one.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var (small, large) = (
            await FirstViewAsync(1_000, cancellationToken),
            await FirstViewAsync(10_000, cancellationToken)
        );
        return
        [
            new(
                "first view of 10,000 nodes and 100,000 instances",
                $"{large / 2:0.00} of the limit: {large:0.00} s, median of {Views}",
                "<= 2 s",
                large <= 2
            ),
            new(
                "against a tenth of them",
                $"{large / small:0.0}x the time: {large:0.00} s against {small:0.00} s",
                "<= 15x",
                large / small <= 15
            ),
            await ScrapeCostAsync(cancellationToken),
        ];
    }

    private static async Task<double> FirstViewAsync(int nodes, CancellationToken cancellationToken)
    {
        var (recorded, seconds) = (new RecordedNode(nodes), new List<double>());
        while (seconds.Count < Views)
        {
            using var directory = new LabDirectory();
            await using var server = await recorded.ServeAsync(directory.In("node.sock"));
            await using var dashboard = await DashboardRun.StartAsync(
                directory,
                directory.In("node.sock"),
                cancellationToken
            );
            await dashboard.Page.GoToAsync(await dashboard.LinkAsync());
            seconds.Add(await dashboard.Page.EvaluateFunctionAsync<double>(WhenDrawn, nodes));
            await dashboard.ShowsAsync($"Instances {10 * nodes:N0} ");
        }
        return seconds.Order().ElementAt(Views / 2);
    }

    private static async Task<Row> ScrapeCostAsync(CancellationToken cancellationToken)
    {
        await using var plain = await LabFlock.CreateAsync(3, cancellationToken);
        await using var scraped = await LabFlock.CreateAsync(3, cancellationToken);
        await Task.WhenAll(
            StartAsync(plain, [], cancellationToken),
            StartAsync(scraped, ["--metrics", "0.0.0.0:9464"], cancellationToken)
        );
        var (host, config) = (scraped.Nodes[0].Host, scraped.Lab.Directory.In("prometheus.yml"));
        File.WriteAllText(
            config,
            "scrape_configs: [{job_name: fulcrum, scrape_interval: 15s, http_sd_configs: [{url: 'http://127.0.0.1:9464/discovery/nodes'}]}]"
        );
        host.Start(
            "prometheus",
            "prometheus",
            [$"--config.file={config}", $"--storage.tsdb.path={config}.data", "--web.listen-address=127.0.0.1:9090"]
        );
        await Task.Delay(WarmUpScrapes * ScrapePeriod, cancellationToken);

        static double Cpu(LabFlock flock) => flock.Nodes.Average(node => node.Process.CpuSeconds);
        var (before, window) = ((Cpu(plain), Cpu(scraped)), Scrapes * ScrapePeriod);
        await Task.Delay(window, cancellationToken);
        var (without, with) = (
            100 * (Cpu(plain) - before.Item1) / window.TotalSeconds,
            100 * (Cpu(scraped) - before.Item2) / window.TotalSeconds
        );

        var query = host.Start(
            "promtool",
            "promtool",
            ["query", "instant", "http://127.0.0.1:9090", $"sum(sum_over_time(up[{window.TotalSeconds}s]))"]
        );
        await query.WaitForExitAsync(LabFlock.Patience, cancellationToken);
        var count = int.Parse(query.Out.Split(' ')[2], CultureInfo.InvariantCulture);
        return new(
            "an idle node's CPU while scraped every 15 s",
            $"{with / without:0.00}x: {with:0.00}% of a core against {without:0.00}%; {count} scrapes of 3 nodes in {window.TotalSeconds} s",
            "<= 1.2x",
            with / without <= 1.2 && count >= 3 * (Scrapes - 1)
        );
    }

    public static async Task StartAsync(LabFlock flock, string[] flags, CancellationToken cancellationToken)
    {
        foreach (var node in flock.Nodes)
            node.Start(flags);
        await flock.WhenWholeAsync(flock.Nodes, LabFlock.Patience, cancellationToken);
        var seal = flock
            .Nodes[0]
            .Crux(
                "flock",
                "seal",
                "--expect",
                "3",
                "--timeout",
                "30s",
                "--operator-key",
                flock.Lab.Directory.In("lab.operator")
            );
        if (await seal.WaitForExitAsync(LabFlock.Patience, cancellationToken) != 0)
            throw new InvalidOperationException(seal.Story);
    }
}
