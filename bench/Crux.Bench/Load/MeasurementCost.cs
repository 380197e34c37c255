using System.Globalization;
using Crux.System.Tests.Datacenter;
using static System.FormattableString;

namespace Crux.Bench.Load;

/// <summary>Compares the leader's CPU for services with a fixed count, and for the same ones when they scale by CPU.</summary>
internal static class MeasurementCost
{
    public const int DefaultNodes = 5_000;

    private const int Services = 1_000,
        InstancesPerNode = 2;
    private const double AimCores = 0.1;

    /// <summary>For the instances to count as warm, and for the nodes to use up their first burst of reports.</summary>
    private static readonly TimeSpan Settling = TimeSpan.FromSeconds(45),
        Time = TimeSpan.FromSeconds(45);

    public static int Nodes { get; } =
        int.TryParse(
            Environment.GetEnvironmentVariable("CRUX_HOLLOW_NODES"),
            CultureInfo.InvariantCulture,
            out var nodes
        )
            ? Math.Max(Services / InstancesPerNode, nodes)
            : DefaultNodes;

    public static async Task<Row[]> RunAsync(CancellationToken cancellationToken)
    {
        await using var site = await HollowSite.StartAsync(Nodes, usesEtcd: false, cancellationToken);
        var day = new DatacenterDay(site, new SiteLists(site.Files.Folder, Nodes), cancellationToken);
        var each = Nodes * InstancesPerNode / Services;
        await day.ConnectAsync(Nodes);

        await ApplyAsync($"x{each}", "");
        var before = await site.WhenAsync("all serve", tally => tally.Serving == each * Services);
        var without = await RestAsync();
        await ApplyAsync($"min {each} max {4 * each}", "scale by cpu 70%");
        var with = await RestAsync();

        var load = (await site.Real.JsonAsync("why", $"load{Services}")).GetProperty("load");
        if (
            !load.GetProperty("cpuPercent").TryGetInt32(out var percent)
            || percent == 0
            || site.Tally.Starts != before.Starts
        )
            throw new InvalidOperationException($"Nothing is measured, or instances have started: {load} {site.Tally}");
        var (cores, rest) = (with.LeaderCpu / with.Seconds, without.LeaderCpu / without.Seconds);
        return
        [
            new(
                Invariant(
                    $"the leader's CPU for the measurements of {Services:N0} services on {Nodes:N0} hollow nodes"
                ),
                Invariant(
                    $"{cores - rest:0.000} cores: {cores:0.000} with them, {rest:0.000} without; {with.Plans:N0} plans in {with.Seconds:0} s"
                ),
                Invariant($"< {AimCores} cores"),
                cores - rest < AimCores
            ),
        ];

        async Task ApplyAsync(string count, string line)
        {
            var path = Path.Join(site.Files.Folder, "load.khan");
            var statements = Enumerable
                .Range(1, Services)
                .Select(number =>
                    $"run load{number} {count} {{\n  exec \"/bin/sleep\" \"86400\"\n  port http\n  cpu 0.2\n  {line}\n}}"
                );
            await File.WriteAllLinesAsync(path, statements, cancellationToken);
            await site.Real.CruxAsync("apply", path);
        }

        async Task<Usage> RestAsync()
        {
            await day.WhenQuietAsync();
            await Task.Delay(Settling, cancellationToken);
            return await day.RestAsync(Time);
        }
    }
}
