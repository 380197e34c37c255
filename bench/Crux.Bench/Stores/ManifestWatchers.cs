using System.Diagnostics;
using System.Globalization;
using Crux.Client;
using Crux.Documents;
using Crux.Node.Security;
using Crux.System.Tests.Lab;
using Google.Protobuf;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Primitives;

namespace Crux.Bench.Stores;

/// <summary>Processes that follow a manifest, and the time from sending a change until the last of them has reloaded.</summary>
internal static class ManifestWatchers
{
    public const string Verb = "--follow-manifest";

    private const int Count = 100,
        Changes = 9;

    private static readonly TimeSpan Aim = TimeSpan.FromSeconds(0.25),
        Pause = TimeSpan.FromSeconds(1);

    /// <summary>One of the processes. It prints each value with the machine's monotonic time.</summary>
    public static async Task<int> FollowAsync(string socket)
    {
        IConfiguration settings = new ConfigurationBuilder()
            .AddCruxManifest("shop4", options => (options.Socket, options.StartTimeout) = (socket, StoreCluster.Limit))
            .Build();
        void Print() => Console.WriteLine($"{settings["round"]} {Stopwatch.GetTimestamp()}");
        ChangeToken.OnChange(settings.GetReloadToken, Print);
        Print();
        await Task.Delay(Timeout.InfiniteTimeSpan);
        return 0;
    }

    public static async Task<Row> RunAsync(KeeperCluster cluster, CancellationToken cancellationToken)
    {
        using var key = OperatorKey.Read(cluster.KeyPath);
        var (watchers, times, revision) = (new List<LabProcess>(), new List<TimeSpan>(), 0L);
        Task WhenSeenAsync(int round) =>
            Eventually.HoldsAsync(
                StoreCluster.Limit,
                () => watchers.Find(it => !it.LastLine.StartsWith($"{round} ", StringComparison.Ordinal))?.Story,
                cancellationToken
            );

        for (var round = 0; round <= Changes; round++)
        {
            var manifest = Manifest.Sign(
                key.Signer,
                "tests/lab",
                new()
                {
                    App = "shop4",
                    Version = round + 1,
                    Values = { ["round"] = $"{round}" },
                }
            );
            var sent = Stopwatch.GetTimestamp();
            revision = (
                await cluster.Manifests.CommitAsync(
                    new() { Document = ByteString.CopyFrom(manifest.Raw.Span), BaseRevision = revision },
                    cancellationToken: cancellationToken
                )
            ).Revision;
            while (watchers.Count < Count)
            {
                foreach (var node in cluster.Flock.Nodes.Take(Count - watchers.Count))
                    watchers.Add(
                        node.Host.Start($"watcher-{watchers.Count}", Environment.ProcessPath!, [Verb, node.Socket])
                    );
                await WhenSeenAsync(round);
            }
            await Task.Delay(Pause, cancellationToken);
            await WhenSeenAsync(round);
            if (round > 0)
                times.Add(
                    Stopwatch.GetElapsedTime(
                        sent,
                        watchers.Max(it => long.Parse(it.LastLine.Split(' ')[1], CultureInfo.InvariantCulture))
                    )
                );
        }
        watchers.ForEach(watcher => watcher.Signal(LabSignal.Kill));
        return Row.OfTimes($"a changed value seen by {Count} processes", times, Aim);
    }
}
