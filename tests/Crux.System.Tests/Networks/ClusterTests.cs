using Crux.System.Tests.Lab;
using Crux.System.Tests.Sameness;

namespace Crux.System.Tests.Networks;

/// <summary>Compose files of the folder <c>Projects</c>, as they are written for Docker, with real programs on three nodes.</summary>
[Trait("Length", "Long")]
public sealed class ClusterTests
{
    [Fact]
    public async Task Three_etcd_form_a_cluster_before_any_is_healthy_and_stay_on_different_nodes()
    {
        await using var site = await NetworkSite.StartAsync();
        string[] files =
        [
            .. DebianImages.WithLibraries("/usr/bin/etcd", "/usr/bin/etcdctl"),
            "etc/nsswitch.conf = hosts: files dns",
        ];
        await site.PushAsync("etcd:3.4", folder =>
            _ = new TestImage(folder, """{"Env":["PATH=/usr/bin:/bin"]}""", [files])
        );

        await site.ApplyAsync("etcd.yaml");

        await site.Shell.RunAsync("crux exec etcd-etcd1 -- etcdctl put fruit pear");
        Assert.Equal(
            "pear\n",
            await site.Shell.RunAsync("crux exec etcd-etcd3 -- etcdctl get fruit --print-value-only")
        );

        // Now each also depends on the one before, which can't be healthy alone.
        await site.Shell.RunAsync(
            """
            crux delete etcd --wait
            sed -e 's/^name: etcd/name: apart/' -e 's/^  etcd1:/&\n    x-crux: ["apart from etcd2, etcd3"]/' \
                -e 's/^  etcd2:/&\n    x-crux: [apart from etcd3]\n    depends_on: [etcd1]/' \
                -e 's/^  etcd3:/&\n    depends_on: [etcd2]/' etcd.yaml >apart.yaml
            """
        );
        await site.ApplyAsync("apart.yaml");
        Assert.Equal(3, (await site.Flock.PsAsync()).DistinctBy(it => it.Node).Count());
    }

    [Fact]
    public async Task Sentinel_fails_over_when_the_masters_machine_loses_power()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.PushAsync("library/redis:7", ProgramImages.Redis);
        await site.ApplyAsync("sentinel.yaml --project-name ha");
        var master = (await site.FindAsync("ha-master"))[0];
        var replica = (await site.FindAsync("ha-replica"))[0];
        Assert.NotEqual(master.Node, replica.Node);
        var shell = site.Shells[site.Flock.Nodes.Index().Single(it => it.Item.Name == replica.Node).Index];
        var sentinel =
            $"ha-sentinel.{(await site.Flock.PsAsync("ha-sentinel")).First(it => it.Node == replica.Node).Index}";
        var ask = $"crux exec {sentinel} -- redis-cli -p 26379 sentinel";
        await shell.UntilAsync(
            "crux exec ha-master -- redis-cli set fruit pear && crux exec ha-replica -- redis-cli get fruit | grep pear"
        );
        foreach (var index in Enumerable.Range(0, 3))
        {
            await shell.UntilAsync(
                $"crux exec ha-sentinel.{index} -- redis-cli -p 26379 sentinel master m | tr '\\n' ' ' | grep 'num-slaves 1 num-other-sentinels 2'"
            );
        }

        await site.CutPowerAsync(site.Flock.Nodes.Single(node => node.Name == master.Node));

        await shell.RunAsync(
            $"""
            for try in $(seq 60); do {ask} get-master-addr-by-name m | grep -x {replica.Address} && exit; sleep 1; done
            crux logs ha-sentinel; exit 1
            """
        );
        var client = $"crux exec {sentinel} -- redis-cli -h {replica.Address}";
        Assert.Equal("OK\npear\n", await shell.RunAsync($"{client} set other plum; {client} get fruit"));
    }

    [Fact]
    public async Task A_wait_for_a_port_ends_when_it_listens_and_one_nginx_reaches_all_replicas()
    {
        await using var site = await NetworkSite.StartAsync();
        await site.PushAsync("library/nginx:1.22", ProgramImages.Nginx);
        await site.PushAsync("library/postgres:15", folder => DebianImages.Postgres(folder));
        await site.ApplyAsync("habits.yaml");
        var shell = site.Shell;

        await shell.UntilAsync("crux logs habits-migrate | grep -c waiting | grep -vx '[0-3]'");
        Assert.DoesNotContain("app:x", await shell.RunAsync("crux logs habits-migrate"));
        await shell.RunAsync("crux exec habits-db -- busybox touch /dev/shm/go");
        await shell.UntilAsync("crux logs habits-migrate | grep app:x");

        await shell.RunAsync("crux scale habits-app 3 --wait");
        var nginx = (await site.FindAsync("habits-nginx"))[0];
        var proxy = site.Flock.Nodes.Single(node => node.Name == nginx.Node);
        var answers = await shell.RunAsync($"for call in $(seq 150); do curl -fsS {proxy.Host.Address}:8080; done");
        Assert.Equal(3, AddressTests.Lines(answers).CountBy(name => name).Count(it => it.Value >= 20));
    }
}
