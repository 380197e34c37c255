using Crux.Backups;
using Crux.Hordes.Hosting;
using Crux.Ingress;
using Crux.Monitoring;
using Crux.Monitoring.Alerts.Hosting;
using Crux.Monitoring.Logging;
using Crux.Node.Systems;
using Crux.Overlay;
using Crux.Pastiche.Hosting;
using Crux.Pastiche.S3.Hosting;
using Crux.Picket;
using Crux.Picket.Dns;
using Crux.Picket.Hosting;
using Crux.Picket.Networks;
using Crux.Picket.Proxy;
using Crux.Picket.Volumes;
using Crux.Placement.Dean;
using Crux.Placement.Muster;
using Crux.Placement.Proctor;
using Crux.Services.Operator;
using Crux.Store;
using Crux.Store.Manifests;

namespace Crux.Daemon;

/// <summary>The standard services that every <c>fulcrum</c> starts before it runs the operator's lists. This is the one place that connects them.</summary>
internal static class BuiltInSystems
{
    /// <summary>The systems, each after those that it uses.</summary>
    public static IReadOnlyList<SystemEntry> List { get; } =
    [
        new("info", node => new GroupInfoSystem(node)),
        new("hordes", (node, earlier) => new HordeSystem(node, earlier.Get<IGroupInfo>())),
        new("manifests", (node, earlier) => new ManifestSystem(node, earlier.Get<IGroupInfo>())),
        new("pastiche", (node, earlier) => new PasticheSystem(node, earlier.Find<IGroupInfo>())),
        new("muster", (node, earlier) =>
            new MusterSystem(node, earlier.Get<IGroupInfo>(), earlier.Get<PasticheSystem>())
        ),
        new("s3", (node, earlier) =>
            new S3System(node, earlier.Get<IGroupInfo>(), earlier.Get<PasticheSystem>(), earlier.Get<MusterSystem>())
        ),
        new("picket", node => new PicketSystem(node)),
        new("proxy", (node, earlier) => new ProxySystem(node, earlier.Get<PicketSystem>())),
        new("network", (node, earlier) =>
            new NetworkSystem(
                node,
                earlier.Get<IGroupInfo>(),
                earlier.Get<PicketSystem>(),
                earlier.Get<ProxySystem>().Gateway
            )
        ),
        new("dns", node => new DnsSystem(node)),
        new("dean", (node, earlier) =>
            DeanSystem.Create(
                node,
                earlier.Get<IGroupInfo>(),
                earlier.Get<IPicket>(),
                new VolumeAccess(earlier.Get<PicketSystem>()),
                earlier.Get<PasticheSystem>(),
                earlier.Get<ManifestSystem>()
            )
        ),
        new("lists", (node, earlier) =>
            ProctorSystem.Create(
                node,
                earlier.Get<IGroupInfo>(),
                earlier.Get<PasticheSystem>(),
                earlier.Get<ManifestSystem>(),
                earlier.Get<MusterSystem>(),
                earlier.Get<DeanSystem>(),
                earlier.Get<HordeSystem>()
            )
        ),
        new("ingress", (node, earlier) =>
            new IngressSystem(
                node,
                earlier.Get<IGroupInfo>(),
                earlier.Get<ManifestSystem>(),
                earlier.Get<ProxySystem>().Gateway,
                earlier.Get<ProctorSystem>(),
                earlier.Get<DeanSystem>().Ingress,
                earlier.Get<HordeSystem>().Scopes
            )
        ),
        new("backups", (node, earlier) =>
            new BackupSystem(
                node,
                earlier.Get<IGroupInfo>(),
                earlier.Get<PicketSystem>(),
                earlier.Get<PasticheSystem>(),
                earlier.Get<ManifestSystem>(),
                earlier.Get<ProctorSystem>(),
                earlier.Get<HordeSystem>().Scopes
            )
        ),
        OverlayWith(host: null),
    ];

    /// <param name="host">Null for a node that can't replace its own program.</param>
    public static SystemEntry OverlayWith(OverlayHost? host) =>
        new(OverlaySystem.Name, (node, earlier) =>
            new OverlaySystem(
                node,
                earlier.Get<IGroupInfo>(),
                earlier.Get<IPicket>(),
                earlier.Get<PasticheSystem>(),
                earlier.Get<MusterSystem>(),
                earlier.Get<ProctorSystem>(),
                host
            )
        );

    /// <summary>It comes after all others.</summary>
    /// <param name="daemonLevels">The levels that the node's own logging obeys.</param>
    /// <param name="variable">Reads the <c>OTEL_*</c> variables.</param>
    public static SystemEntry Monitor(LogLevelOverrides daemonLevels, RecentLog log, Func<string, string?> variable) =>
        new("monitor", (node, earlier) =>
            new MonitorSystem(
                node,
                earlier.Get<GroupInfoSystem>(),
                earlier.Get<PicketSystem>(),
                earlier.Get<PasticheSystem>(),
                earlier.Get<DeanSystem>(),
                earlier.Get<ProctorSystem>().View,
                earlier.Get<HordeSystem>().Scopes,
                monitor => AlertsOf(node, earlier, monitor),
                daemonLevels,
                log,
                variable
            )
        );

    private static AlertSystem AlertsOf(NodeContext node, SystemList earlier, INodeSystem monitor) =>
        new(
            node,
            earlier.Get<GroupInfoSystem>(),
            earlier.Get<ManifestSystem>(),
            earlier.Get<ProctorSystem>().View,
            earlier.Get<HordeSystem>().Scopes,
            [.. earlier, monitor]
        );
}
