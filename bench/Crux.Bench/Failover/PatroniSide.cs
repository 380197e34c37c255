using Crux.System.Tests.Guests;
using Crux.System.Tests.Lab;

namespace Crux.Bench.Failover;

/// <summary>Patroni on two guests, with etcd on all three.</summary>
internal sealed class PatroniSide(GuestSite site, CancellationToken cancellationToken)
{
    private const string Etcd = """
        own=http://10.77.0.$GUEST
        exec etcd --name node$GUEST --data-dir /var/lib/etcd --listen-peer-urls $own:2380 --initial-advertise-peer-urls $own:2380 \
            --listen-client-urls $own:2379 --advertise-client-urls $own:2379 \
            --initial-cluster node1=http://10.77.0.1:2380,node2=http://10.77.0.2:2380,node3=http://10.77.0.3:2380
        """;

    private static readonly TimeSpan LookPeriod = TimeSpan.FromSeconds(2);
    private static readonly int[] Members = [1, 2];

    /// <summary>For how long nothing commits after each power cut of the primary.</summary>
    public async Task<List<TimeSpan>> MeasureAsync(int runs)
    {
        foreach (var node in GuestSite.Nodes)
            await site.DoAsync("service", $"{node}", "etcd", Etcd);
        var start = $"exec bash {FailoverContest.PathOf("patroni.sh")} {Programs.Root}/artifacts/patroni";
        foreach (var node in Members)
            await site.DoAsync("service", $"{node}", "patroni", start);
        await site.SqlAsync(await WhenSynchronousAsync(), History.CreateLog);

        var history = new History(site, ["commits"], cancellationToken);
        List<TimeSpan> pauses = [];
        while (true)
        {
            var primary = await WhenSynchronousAsync();
            var before = (await history.WhenServedAsync(History.Database, History.Now)).End;
            await site.DoAsync("off", $"{primary}");
            await history.WhenServedAsync(History.Database, History.Now);
            pauses.Add(history.LongestPause(History.Database, before));
            if (pauses.Count == runs)
                return pauses;
            await site.DoAsync("on", $"{primary}");
        }
    }

    // Returns the primary, once etcd names a standby that may take over.
    private async Task<int> WhenSynchronousAsync()
    {
        var primary = 0;
        await Eventually.HoldsAsync(
            GuestSite.Limit,
            async () =>
            {
                await Task.Delay(LookPeriod, cancellationToken);
                string[] read = ["etcdctl", "--endpoints", "10.77.0.3:2379", "get", "/service/shop/sync"];
                var sync = (await site.TryAsync(["client", "env", "ETCDCTL_API=3", .. read]) ?? "").Replace(" ", "");
                primary = Members.FirstOrDefault(node =>
                    sync.Contains($"\"leader\":\"node{node}\"", StringComparison.Ordinal)
                );
                var hasStandby = sync.Contains("\"sync_standby\":\"node", StringComparison.Ordinal);
                return primary > 0 && hasStandby ? null : $"Patroni has no synchronous standby.\n{site.ReadLogs()}";
            },
            cancellationToken
        );
        return primary;
    }
}
