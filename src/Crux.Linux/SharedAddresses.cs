using System.Net;
using System.Net.Sockets;

namespace Crux.Linux;

/// <summary>The addresses that this machine holds for a while on behalf of its flock. See rtnetlink(7).</summary>
/// <remarks>
/// Each has a mark by which any process can tell it from the machine's own: a metric, because IPv6 has no labels.
/// It brings no route and is deprecated from the start, so the kernel chooses another as the source of the machine's calls.
/// </remarks>
public static class SharedAddresses
{
    private const int Mark = 23125;

    private const ushort NewAddress = 20,
        DeleteAddress = 21,
        GetAddress = 22;
    private const ushort Address = 1,
        LocalAddress = 2,
        Lifetimes = 6,
        Flags = 8,
        Metric = 9;
    private const int NoDuplicateDetection = 0x2,
        NoPrefixRoute = 0x200;
    private const int HeadBytes = 8,
        IndexAt = 4;

    /// <summary>Each with the index of its interface.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static List<(IPAddress Address, int Interface)> List(Netlink kernel)
    {
        var found = new List<(IPAddress, int)>();
        var request = new NetlinkMessage(GetAddress, NetlinkMessage.Dump, new byte[HeadBytes]);
        kernel.Ask(request, "list the addresses", reply =>
        {
            var attributes = reply[HeadBytes..];
            if (NetlinkMessage.Find(attributes, Metric).SequenceEqual(BitConverter.GetBytes(Mark)))
                found.Add((new(NetlinkMessage.Find(attributes, Address)), BitConverter.ToInt32(reply[IndexAt..])));
        });
        return found;
    }

    /// <summary>Adds the address, or renews it. The kernel removes it after <paramref name="lifetimeSeconds"/>.</summary>
    /// <remarks>It skips IPv6's duplicate address detection, which takes a second or two, and fails while a hung holder still answers.</remarks>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static void Hold(Netlink kernel, IPAddress address, int index, int lifetimeSeconds)
    {
        // struct ifa_cacheinfo: the preferred and the valid lifetime, and two time stamps.
        byte[] lifetimes = [0, 0, 0, 0, .. BitConverter.GetBytes(lifetimeSeconds), 0, 0, 0, 0, 0, 0, 0, 0];
        var flags = address.AddressFamily == AddressFamily.InterNetworkV6 ? NoDuplicateDetection : 0;
        var request = About(NewAddress, NetlinkMessage.CreateOrReplace, address, index)
            .Add(Lifetimes, lifetimes)
            .Add(Flags, flags | NoPrefixRoute)
            .Add(Metric, Mark);
        kernel.Ask(request, $"add {address}");
    }

    /// <summary>It does nothing if the address has gone.</summary>
    public static void Remove(Netlink kernel, IPAddress address, int index) =>
        kernel.TryAsk(About(DeleteAddress, 0, address, index));

    /// <summary>The kernel's number for the family of an address.</summary>
    internal static byte FamilyOf(IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork ? (byte)2 : (byte)10;

    private static NetlinkMessage About(ushort type, ushort flags, IPAddress address, int index)
    {
        var bytes = address.GetAddressBytes();
        byte[] header = [FamilyOf(address), (byte)(8 * bytes.Length), 0, 0, .. BitConverter.GetBytes(index)];
        // With both attributes, a removal matches only an entry with this prefix length.
        return new NetlinkMessage(type, flags, header).Add(LocalAddress, bytes).Add(Address, bytes);
    }
}
