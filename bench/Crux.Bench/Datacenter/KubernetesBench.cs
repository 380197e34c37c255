using Crux.Hollow.Site;
using Crux.System.Tests.Datacenter;
using Crux.System.Tests.Lab;
using static System.FormattableString;

namespace Crux.Bench.Datacenter;

/// <summary>The same nodes and instances for the control planes of Crux and of Kubernetes. bench/README.md says what each does besides.</summary>
internal static class KubernetesBench
{
    private const int Nodes = 500;

    private const double CpuAim = 0.1,
        TimeAim = 0.2;

    public static Bench Bench { get; } =
        new(
            "kubernetes",
            "500 nodes without processes get 10,001 instances with spreading, until all are reported as serving. Crux has a leader and three "
                + "keepers, and hollow nodes. Kubernetes has one etcd, kube-apiserver and kube-scheduler without rate "
                + "limits, and one client that creates the pods and reports them ready. Only the control planes' CPU counts.",
            RunAsync
        );

    private static async Task<IReadOnlyList<Row>> RunAsync(CancellationToken cancellationToken)
    {
        var crux = await RunCruxAsync(cancellationToken);
        await using var lab = await NetLab.CreateAsync(hosts: 1, cancellationToken);
        var site = new KubernetesSite(lab, new SiteLayout(Nodes), cancellationToken);
        await site.StartAsync();
        var peer = await site.PlaceAsync();
        var parts = peer.Cpu.Select(it => Invariant($"{it.Name} {it.Seconds:0.0} s"));
        return
        [
            Compare("CPU of the control plane", crux.LeaderCpu + crux.StoreCpu, peer.Cpu.Sum(it => it.Seconds), CpuAim),
            Compare("wall time", crux.Seconds, peer.Seconds, TimeAim),
            Row.OfCount("Crux", DayRun.Describe(crux)),
            Row.OfCount("Kubernetes", $"{peer.Spread}; CPU of {string.Join(", ", parts)}"),
        ];
    }

    private static async Task<Usage> RunCruxAsync(CancellationToken cancellationToken)
    {
        await using var site = await HollowSite.StartAsync(Nodes, usesEtcd: false, cancellationToken);
        var day = new DatacenterDay(site, new SiteLists(site.Files.Folder, Nodes), cancellationToken);
        await day.ConnectAsync(Nodes);
        return await day.ApplyAsync();
    }

    private static Row Compare(string what, double crux, double peer, double aim) =>
        new(
            $"{what}, against Kubernetes",
            Invariant($"{crux / peer:0.00}x: {crux:0.0} s against {peer:0.0} s"),
            Invariant($"<= {aim}x"),
            crux / peer <= aim
        );
}
