using Crux.System.Tests.Guests;
using static System.FormattableString;

namespace Crux.Bench.Failover;

/// <summary>Whether load alone makes a volume fail over.</summary>
internal static class BusyMachines
{
    private static readonly TimeSpan BusyTime = TimeSpan.FromMinutes(10);

    public static Bench Bench { get; } =
        new(
            "failover-busy",
            "PostgreSQL commits on a volume with two copies, in three guests of user-mode Linux. "
                + "Each guest also runs two processes that never wait, so the guests compete for all cores.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        List<Row> rows = [];
        await GuestSite.UseAsync(
            async site =>
            {
                var lab = await FaultLab.StartAsync(site, hasOthers: false, cancellationToken);
                foreach (var node in GuestSite.Nodes)
                    await site.DoAsync("service", $"{node}", "busy", "while :; do :; done & while :; do :; done");
                var start = History.Now;
                await Task.Delay(BusyTime, cancellationToken);
                await lab.History.WhenServedAsync(History.Database, History.Now);
                rows = Summarize(lab.History, start);
            },
            cancellationToken
        );
        return rows;
    }

    private static List<Row> Summarize(History history, double start)
    {
        var nodes = history.Of(History.Database).Where(it => it.IsWrite).Select(it => it.Node).ToList();
        var failovers = nodes.Zip(nodes.Skip(1)).Count(pair => pair.First != pair.Second);
        var pause = history.LongestPause(History.Database, start);
        return
        [
            new(Invariant($"failovers in {BusyTime.TotalSeconds:0} s"), $"{failovers}", "0", failovers == 0),
            Row.OfCount("commits", Invariant($"{nodes.Count:N0}, with a longest pause of {pause.TotalSeconds:0.0} s")),
        ];
    }
}
