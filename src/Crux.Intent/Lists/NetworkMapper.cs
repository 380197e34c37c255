using Crux.Contracts.Instances;
using Crux.Khan.Model;

namespace Crux.Intent.Lists;

/// <summary>Maps what a block says about its network.</summary>
public static class NetworkMapper
{
    /// <summary>The attribute that a dean reports if its launcher can make private networks.</summary>
    public const string Attribute = "private-networks";

    private static readonly NodeSet Capable = new NodeSet.Label(Attribute)
    {
        Text = "'network private' needs nft and a launcher that may make network namespaces",
    };

    public static IReadOnlyList<NodeSet> NeedsOf(ProgramSettings program) => program.Network.IsPrivate ? [Capable] : [];

    /// <summary>The <c>uses</c> that have a host name. <see cref="AddTo"/> leaves them out, because they are no part of the digest.</summary>
    public static IEnumerable<UseSpec> NamesOf(Service service, ListNetworks networks) =>
        networks.NamesOf(service).Select(use => new UseSpec { Service = use.Service, Name = use.Name });

    /// <summary>Sets only what the block says, so that the digest of a released list stays the same.</summary>
    public static void AddTo(InstanceSpec spec, ProgramSettings program)
    {
        var network = program.Network;
        spec.PrivateNetwork = network.IsPrivate;
        spec.Beside?.OwnNetwork = network.IsPrivate;
        spec.AllPorts = network.HasAllPorts;
        spec.OutboundOff = network.IsOutboundOff;
        spec.Confined = network.IsConfined;
        spec.LinkLocal = network is { IsConfined: true, ReachesLinkLocal: true };
        spec.HostName = network.HostName;
        spec.Hosts.AddRange(network.Hosts.Select(host => new HostSpec { Name = host.Name, Address = host.Address }));
        if (network.DrainWithin is { } time)
            spec.DrainWithinMs = (int)time.TotalMilliseconds;
        foreach (var options in network.Ports)
        {
            var port = spec.Ports.First(it => it.Name == options.Name);
            port.Udp = options.IsUdp;
            port.Address = options.Address;
            port.Ipv6Address = options.Ipv6Address;
            if (options.Published is { } number)
                port.Published = number;
        }
    }
}
