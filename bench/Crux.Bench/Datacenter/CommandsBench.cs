using Crux.System.Tests.Datacenter;
using static System.FormattableString;

namespace Crux.Bench.Datacenter;

/// <summary>Times what users call, on a site and on one ten times as large.</summary>
internal static class CommandsBench
{
    private const int SmallNodes = 80,
        LargeNodes = 800;

    /// <summary>The job grows tenfold, and sorting it a little more.</summary>
    private const double GrowthAim = 12;

    private static readonly TimeSpan TimeAim = TimeSpan.FromSeconds(1);

    public static Bench Bench { get; } =
        new(
            "commands",
            "Sites of 80 and of 800 hollow nodes have one list with 20 instances for each node, as in 'datacenter'. Each command, and each "
                + "route of the API and the dashboard that reads, is called on a node that does not lead. A time is the median of three calls, "
                + "or one call if it changes something. Hollow nodes have no processes, files, volumes or routes; other benchmarks time those.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var small = await MeasureAsync(SmallNodes, cancellationToken);
        var large = await MeasureAsync(LargeNodes, cancellationToken);
        return
        [
            .. large
                .OrderByDescending(it => it.Value ?? TimeSpan.MaxValue)
                .Select(it =>
                    small[it.Key] is { } before && it.Value is { } after
                        ? Compare(it.Key, before, after)
                        : new Row($"`{it.Key}`", "failed", "an answer", Held: false)
                ),
        ];
    }

    private static async Task<Dictionary<string, TimeSpan?>> MeasureAsync(
        int nodes,
        CancellationToken cancellationToken
    )
    {
        await using var site = await HollowSite.StartAsync(nodes, usesEtcd: false, cancellationToken);
        var lists = new SiteLists(site.Files.Folder, nodesPerTeam: nodes);
        var day = new DatacenterDay(site, lists, cancellationToken);
        await day.ConnectAsync(nodes);
        await day.ApplyAsync();
        await day.WhenQuietAsync();
        var tour = new CommandTour(site, lists, day, cancellationToken);
        await tour.ReadAsync();
        await tour.CallRoutesAsync();
        await tour.ChangeAsync();
        return tour.Times;
    }

    private static Row Compare(string call, TimeSpan small, TimeSpan large) =>
        new(
            $"`{call}`",
            Invariant($"{large / small:0.0}x: {large.TotalMilliseconds:N0} ms against {small.TotalMilliseconds:N0} ms"),
            Invariant($"<= {GrowthAim}x, and {TimeAim.TotalSeconds} s"),
            large / small <= GrowthAim && large <= TimeAim
        );
}
