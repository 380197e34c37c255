using System.Diagnostics;
using Crux.System.Tests.Lab;
using Grpc.Core;
using static System.FormattableString;

namespace Crux.Bench.Stores;

/// <summary>The keepers beside etcd, one after the other in one run.</summary>
internal static class StoreContest
{
    private const int Callers = 32,
        Keys = 1000,
        Kills = 5;

    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(15),
        Span = TimeSpan.FromSeconds(8),
        Rest = TimeSpan.FromSeconds(3),
        WritePeriod = TimeSpan.FromMilliseconds(25);

    public static Bench Bench { get; } =
        new(
            "store",
            "Three etcds, then three fulcrums, in three namespaces: default timing, fsync on, TLS between members, clients on Unix sockets. "
                + "Puts of 200 bytes to the leader, for 8 s after 15 s of warm-up. The leader killed five times, while a follower gets a new write every 25 ms: the median. "
                + "Then only Crux: 100 processes follow one manifest, and all store nodes are killed while the followers' disk calls take 20 ms longer.",
            token => RunAsync(Kills, token)
        );

    /// <summary>The first two rows alone.</summary>
    public static Bench PutsOnly { get; } =
        new(
            "store-puts",
            "Three etcds, then three fulcrums, in three namespaces: default timing, fsync on, TLS between members, clients on Unix sockets. "
                + "Puts of 200 bytes to the leader, for 8 s after 15 s of warm-up.",
            token => RunAsync(kills: 0, token)
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(int kills, CancellationToken cancellationToken)
    {
        var members = Enumerable.Range(0, StoreCluster.Size).ToList();
        Figures etcd;
        await using (var lab = await NetLab.CreateAsync(StoreCluster.Size, cancellationToken))
        {
            using var cluster = new EtcdCluster(lab);
            members.ForEach(cluster.Start);
            etcd = await MeasureAsync(cluster, kills, cancellationToken);
        }
        await using var flock = await LabFlock.CreateAsync(StoreCluster.Size, cancellationToken);
        using var keepers = new KeeperCluster(flock);
        members.ForEach(keepers.Start);
        await flock.WhenWholeAsync(flock.Nodes, StoreCluster.Limit, cancellationToken);
        await LabOrders.GiveAsync(
            flock.Nodes[0],
            cancellationToken,
            "flock",
            "seal",
            "--expect",
            $"{StoreCluster.Size}",
            "--operator-key",
            keepers.KeyPath
        );
        var crux = await MeasureAsync(keepers, kills, cancellationToken);
        Row[] rates =
        [
            Rate("puts a second, 1 caller", crux.Alone, etcd.Alone, 1.0),
            Rate($"puts a second, {Callers} callers", crux.Together, etcd.Together, 1.5),
        ];
        if (kills == 0)
            return rates;
        var failover = crux.FailoverSeconds / etcd.FailoverSeconds;
        return
        [
            .. rates,
            new(
                "leader killed, until the next acknowledged write",
                Invariant($"{failover:0.00}x: Crux {crux.FailoverSeconds:0.00} s, etcd {etcd.FailoverSeconds:0.00} s"),
                "<= 0.7x",
                failover <= 0.7
            ),
            await ManifestWatchers.RunAsync(keepers, cancellationToken),
            await CrashRounds.RunAsync(keepers, cancellationToken),
        ];
    }

    private static Row Rate(string what, double crux, double etcd, double aim) =>
        new(
            what,
            Invariant($"{crux / etcd:0.00}x: Crux {crux:N0}, etcd {etcd:N0}"),
            Invariant($">= {aim:0.0}x"),
            crux / etcd >= aim
        );

    private static async Task<Figures> MeasureAsync(
        StoreCluster cluster,
        int kills,
        CancellationToken cancellationToken
    )
    {
        await PutAsync(cluster, Callers, WarmUp, cancellationToken);
        var (alone, together) = (
            await PutAsync(cluster, 1, Span, cancellationToken),
            await PutAsync(cluster, Callers, Span, cancellationToken)
        );
        List<double> seconds = [];
        while (seconds.Count < kills)
            seconds.Add(await FailOverAsync(cluster, cancellationToken));
        Console.WriteLine(Invariant($"    {cluster.GetType().Name}: {alone:N0} and {together:N0} puts a second"));
        if (kills > 0)
            Console.WriteLine(
                Invariant($"    failovers of {string.Join(", ", seconds.Select(it => Math.Round(it, 2)))} s")
            );
        return new Figures(alone, together, seconds.Order().ElementAtOrDefault(kills / 2));
    }

    private static async Task<double> PutAsync(
        StoreCluster cluster,
        int callers,
        TimeSpan span,
        CancellationToken cancellationToken
    )
    {
        var (leader, count, clock) = (await cluster.WhenLedAsync(cancellationToken), 0, Stopwatch.StartNew());
        await Task.WhenAll(
            Enumerable
                .Range(0, callers)
                .Select(async _ =>
                {
                    while (clock.Elapsed < span)
                        await cluster.PutAsync(
                            leader,
                            $"put/{Interlocked.Increment(ref count) % Keys}",
                            new CallOptions(cancellationToken: cancellationToken)
                        );
                })
        );
        return count / clock.Elapsed.TotalSeconds;
    }

    // Writes overlap, so that the time is the store's and not that of a client's timeout.
    private static async Task<double> FailOverAsync(StoreCluster cluster, CancellationToken cancellationToken)
    {
        var (leader, clock) = (await cluster.WhenLedAsync(cancellationToken), Stopwatch.StartNew());
        await cluster.KillAsync([leader], cancellationToken);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        end.CancelAfter(StoreCluster.Limit);
        async Task<double> WriteAsync()
        {
            await cluster.PutAsync(
                (leader + 1) % StoreCluster.Size,
                "failover",
                new CallOptions(cancellationToken: end.Token)
            );
            return clock.Elapsed.TotalSeconds;
        }

        List<Task<double>> writes = [];
        for (; !writes.Exists(write => write.IsCompletedSuccessfully); await Task.Delay(WritePeriod, end.Token))
            writes.Add(WriteAsync());
        await end.CancelAsync();
        cluster.Start(leader);
        await cluster.WhenLedAsync(cancellationToken);
        await Task.Delay(Rest, cancellationToken);
        return (await Task.WhenAll(writes.Where(write => write.IsCompletedSuccessfully))).Min();
    }

    private sealed record Figures(double Alone, double Together, double FailoverSeconds);
}
