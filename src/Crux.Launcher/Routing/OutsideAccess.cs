using Crux.Launcher.Networks;

namespace Crux.Launcher.Routing;

/// <summary>What may pass between the instances and the machine. It lists only exceptions, so most starts don't change it.</summary>
internal sealed record OutsideAccess(
    IReadOnlyList<(uint Address, PublishedPort Port)> Published,
    IReadOnlyList<uint> OutboundOff,
    IReadOnlyList<uint> ReachLinkLocal
)
{
    public static OutsideAccess Of(IReadOnlyList<PrivateNetwork> networks) =>
        new(
            [.. networks.SelectMany(network => network.Published.Select(port => (Ipv4.Of(network.Address), port)))],
            [.. networks.Where(it => it.Owner.OutboundOff).Select(it => Ipv4.Of(it.Address))],
            [.. networks.Where(it => NetworkLayout.ReachesLinkLocal(it.Owner)).Select(it => Ipv4.Of(it.Address))]
        );

    public bool SaysTheSameAs(OutsideAccess other) =>
        Published.SequenceEqual(other.Published)
        && OutboundOff.SequenceEqual(other.OutboundOff)
        && ReachLinkLocal.SequenceEqual(other.ReachLinkLocal);
}
