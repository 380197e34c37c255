using System.Net;

namespace Crux.Linux;

/// <summary>How the kernel would send to an address. Asking sends nothing.</summary>
/// <param name="Type">One of the RTN_ values of rtnetlink(7).</param>
/// <param name="Router">Null if the address is on the interface's own network.</param>
public sealed record KernelRoute(byte Type, int Interface, IPAddress? Router)
{
    public const byte Unicast = 1,
        Local = 2;

    private const ushort GetRoute = 26,
        Destination = 1,
        OutputInterface = 4,
        NextHop = 5;
    private const int HeadBytes = 12,
        TypeAt = 7;

    /// <summary>The routers of the default routes.</summary>
    public static IEnumerable<IPAddress> ListDefaultRouters(Netlink kernel) =>
        ((IPAddress[])[LocalInterface.FarAway, LocalInterface.FarAwayV6])
            .Select(far => Find(kernel, far)?.Router)
            .OfType<IPAddress>();

    /// <summary>Null if there is no route.</summary>
    public static KernelRoute? Find(Netlink kernel, IPAddress address)
    {
        var bytes = address.GetAddressBytes();
        byte[] header = [SharedAddresses.FamilyOf(address), (byte)(8 * bytes.Length), .. new byte[HeadBytes - 2]];
        KernelRoute? found = null;
        kernel.TryAsk(new NetlinkMessage(GetRoute, 0, header).Add(Destination, bytes), reply =>
        {
            var index = NetlinkMessage.Find(reply[HeadBytes..], OutputInterface);
            var hop = NetlinkMessage.Find(reply[HeadBytes..], NextHop);
            if (!index.IsEmpty)
                found = new(reply[TypeAt], BitConverter.ToInt32(index), hop.IsEmpty ? null : new(hop));
        });
        return found;
    }
}
