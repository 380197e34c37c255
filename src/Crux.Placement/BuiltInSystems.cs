using Crux.Node.Systems;
using Crux.Store;

namespace Crux.Placement;

/// <summary>The built-in list: the standard services that every <c>fulcrum</c> starts before it runs the operator's lists.</summary>
public static class BuiltInSystems
{
    /// <summary>The systems, each after those that it uses.</summary>
    public static IReadOnlyList<SystemEntry> List { get; } =
    [
        new("info", context => new GroupInfoSystem(context)),
        new("hordes", context => new Hordes.HordeSystem(context)),
        new("manifests", context => new Store.Manifests.ManifestSystem(context)),
        new("pastiche", context => new Pastiche.PasticheSystem(context)),
        new("muster", context => new Muster.MusterSystem(context)),
        new("s3", context => new Pastiche.S3.S3System(context)),
        new("picket", context => new Picket.PicketSystem(context)),
        new("proxy", context => new Picket.Proxy.ProxySystem(context)),
        new("dns", context => new Picket.Dns.DnsSystem(context)),
        new("dean", Dean.DeanSystem.Create),
        new("lists", Proctor.ProctorSystem.Create),
        new(Overlay.OverlaySystem.Name, context => new Overlay.OverlaySystem(context)),
    ];
}
