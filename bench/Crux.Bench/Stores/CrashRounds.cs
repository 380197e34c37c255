using System.Collections.Concurrent;
using Crux.System.Tests.Lab;
using Grpc.Core;

namespace Crux.Bench.Stores;

/// <summary>Kills all keepers under writes, and looks for every acknowledged write.</summary>
/// <remarks>
/// A kill does not empty the page cache. So the followers' writes are delayed as well as their flushes,
/// and the keys are read before the old leader, which has them all, returns.
/// </remarks>
internal static class CrashRounds
{
    private const int Rounds = 20,
        Writers = 8,
        WritesPerRound = 100;
    private const string DiskCalls = "pwrite64,fsync,fdatasync";

    public static async Task<Row> RunAsync(KeeperCluster cluster, CancellationToken cancellationToken)
    {
        var (acknowledged, lost) = (new ConcurrentBag<string>(), new HashSet<string>());
        for (var round = 0; round < Rounds; round++)
        {
            var leader = await cluster.WhenLedAsync(cancellationToken);
            var followers = Enumerable.Range(0, StoreCluster.Size).Where(member => member != leader).ToList();
            var tracers = followers.ConvertAll(member =>
                cluster.Flock.Lab.Start(
                    $"strace-{round}-{member}",
                    "strace",
                    "-f",
                    "-p",
                    $"{cluster.Processes[member].Pid}",
                    "-e",
                    $"trace={DiskCalls}",
                    "-e",
                    $"inject={DiskCalls}:delay_enter=20000"
                )
            );
            Task WhenTracedAsync(string text) =>
                Eventually.HoldsAsync(
                    StoreCluster.Limit,
                    () => tracers.Find(it => !it.Error.Contains(text, StringComparison.Ordinal))?.Story,
                    cancellationToken
                );

            await WhenTracedAsync("attached");
            var goal = acknowledged.Count + WritesPerRound;
            var writing = Task.WhenAll(
                Enumerable.Range(0, Writers).Select(writer => WriteAsync(leader, $"crash/{round}/{writer}"))
            );
            await WhenTracedAsync("DELAYED");
            await Eventually.HoldsAsync(
                StoreCluster.Limit,
                () => acknowledged.Count >= goal ? null : "The writes have stopped.",
                cancellationToken
            );
            await cluster.KillAsync([.. followers, leader], cancellationToken);
            await writing;
            followers.ForEach(cluster.Start);
            lost.UnionWith(acknowledged.Except(await cluster.ListKeysAsync(followers[0], "crash/", cancellationToken)));
            cluster.Start(leader);
            Console.WriteLine($"    round {round + 1}: {lost.Count} of {acknowledged.Count} lost");
        }
        return new Row(
            $"acknowledged writes lost in {Rounds} rounds of kill -9 on all store nodes",
            $"{lost.Count} of {acknowledged.Count}",
            "0",
            lost.Count == 0
        );

        async Task WriteAsync(int member, string prefix)
        {
            try
            {
                for (var number = 0; ; number++)
                {
                    await cluster.PutAsync(
                        member,
                        $"{prefix}/{number}",
                        new CallOptions(cancellationToken: cancellationToken)
                    );
                    acknowledged.Add($"{prefix}/{number}");
                }
            }
            catch (RpcException)
            {
                // The keeper was killed.
            }
        }
    }
}
