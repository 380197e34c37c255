using System.Buffers.Binary;
using Crux.Linux;

namespace Crux.Launcher.Networks;

/// <summary>Makes the kernel forget where UDP flows lead. A client that keeps sending would otherwise never reach a new instance.</summary>
internal static class UdpFlows
{
    private const ushort Get = (1 << 8) | 1,
        Delete = (1 << 8) | 2,
        Nested = 0x8000;
    private const ushort Original = 1,
        Addresses = 1,
        Protocol = 2,
        Number = 1,
        DestinationAddress = 2,
        DestinationPort = 3;
    private const byte Internet = 2,
        Udp = 17;

    /// <summary>Forgets the flows to these ports of the machine's own addresses.</summary>
    public static void Forget(IReadOnlySet<int> ports)
    {
        if (ports.Count == 0)
            return;
        byte[] header = [Internet, 0, 0, 0];
        var own = Linux.LocalInterface.List().Select(it => it.Address).ToHashSet();
        var flows = new List<byte[]>();
        using var kernel = new Netlink(Netlink.Netfilter);
        kernel.Ask(new NetlinkMessage(Get, NetlinkMessage.Dump, header), "list the tracked connections", entry =>
        {
            var flow = NetlinkMessage.Find(entry[header.Length..], Original);
            if (
                DestinationOf(flow) is { } to
                && ports.Contains(to.Port)
                && (to.IsLoopback || own.Contains(to.WithPort(0)))
            )
                flows.Add(flow.ToArray());
        });
        // One may have expired meanwhile.
        foreach (var flow in flows)
            kernel.TryAsk(new NetlinkMessage(Delete, 0, header).Add(Original | Nested, flow));
    }

    // Null unless it is UDP.
    private static NetAddress? DestinationOf(ReadOnlySpan<byte> flow)
    {
        var protocol = NetlinkMessage.Find(flow, Protocol);
        if (NetlinkMessage.Find(protocol, Number) is not [Udp])
            return null;
        var address = BinaryPrimitives.ReadUInt32BigEndian(
            NetlinkMessage.Find(NetlinkMessage.Find(flow, Addresses), DestinationAddress)
        );
        return NetAddress.V4(
            address,
            BinaryPrimitives.ReadUInt16BigEndian(NetlinkMessage.Find(protocol, DestinationPort))
        );
    }
}
