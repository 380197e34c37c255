using Crux.Hordes.Hosting;
using Crux.Ingress;
using Crux.Node.Systems;
using Crux.Overlay;
using Crux.Placement.Muster;
using Crux.Placement.Proctor;
using Crux.Store;

namespace Crux.Daemon;

/// <summary>The built-in list: the standard services that every <c>fulcrum</c> starts before it runs the operator's lists.</summary>
internal static class BuiltInSystems
{
    /// <summary>The systems, each after those that it uses.</summary>
    public static IReadOnlyList<SystemEntry> List { get; } =
    [
        new("info", context => new GroupInfoSystem(context)),
        new("hordes", context => new HordeSystem(context)),
        new("manifests", context => new Store.Manifests.ManifestSystem(context)),
        new("pastiche", context => new Pastiche.Hosting.PasticheSystem(context)),
        new("muster", context => new MusterSystem(context)),
        new("s3", context => new Pastiche.S3.Hosting.S3System(context)),
        new("picket", context => new Picket.Hosting.PicketSystem(context)),
        new("proxy", context => new Picket.Proxy.ProxySystem(context)),
        new("dns", context => new Picket.Dns.DnsSystem(context)),
        PlacementSystems.Dean,
        PlacementSystems.Proctor,
        new("ingress", context => new IngressSystem(context)),
        new("backups", context => new Backups.BackupSystem(context)),
        new(OverlaySystem.Name, context => new OverlaySystem(context)),
    ];
}
