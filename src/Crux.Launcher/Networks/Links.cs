using System.Text;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>The interfaces and routes of the network namespace in which it was made. See rtnetlink(7).</summary>
/// <remarks>Not thread-safe. The two ends of a veth pair know each other's MAC, so there is no bridge and no ARP.</remarks>
public sealed class Links : IDisposable
{
    public const string Prefix = "crux";

    private const ushort NewLink = 16,
        DeleteLink = 17,
        GetLink = 18,
        SetLink = 19,
        NewAddress = 20,
        DeleteAddress = 21,
        NewRoute = 24,
        DeleteRoute = 25,
        NewNeighbour = 28,
        NewRule = 32;
    private const ushort Mac = 1,
        Name = 3,
        Mtu = 4,
        QueueLength = 13,
        Details = 18,
        Counts = 23,
        Group = 27,
        Namespace = 28,
        SendQueues = 31,
        ReceiveQueues = 32;
    private const ushort Kind = 1,
        KindDetails = 2,
        Peer = 1;
    private const ushort Destination = 1,
        LocalAddress = 2,
        NeighbourMac = 2,
        Interface = 4,
        NextHop = 5,
        Metrics = 8,
        MtuMetric = 2,
        RuleProtocol = 22;
    private const byte Internet = 2,
        Udp = 17,
        MainTable = 254,
        UdpTable = 77,
        Static = 4,
        Unicast = 1,
        ToTable = 1,
        LinkScope = 253,
        // The kernel never chooses such an address as the source of a call of the node's own.
        HostScope = 254,
        AnyScope = 255,
        OnLink = 4,
        Permanent = 0x80,
        Up = 1;
    private const int LinkHeadBytes = 16,
        IndexAt = 4,
        SendDropsAt = 56,
        Exists = 17,
        NoDevice = 19;

    private static readonly byte[] OuterMac = [0xEE, 0x63, 0x72, 0x75, 0x78, 1],
        InnerMac = [0xEE, 0x63, 0x72, 0x75, 0x78, 2];

    private readonly Netlink _kernel = new(Netlink.Routing);

    public static string NameOf(uint number) => $"{Prefix}{number:x8}";

    /// <summary>Whether an interface belongs to the private networks of any launcher.</summary>
    public static bool IsOwn(string name) =>
        name.Length == Prefix.Length + 8
        && name.StartsWith(Prefix, StringComparison.Ordinal)
        && name[Prefix.Length..].All(char.IsAsciiHexDigitLower);

    /// <summary>Creates a veth pair whose inner end is in <paramref name="network"/>. Returns false if a name is taken.</summary>
    public bool TryCreatePair(string outer, int group, string inner, SafeFileHandle network)
    {
        var request = new NetlinkMessage(NewLink, NetlinkMessage.Create, new byte[LinkHeadBytes]);
        Describe(outer, OuterMac).Add(Group, group);
        request.Nest(Details, () => request.Add(Kind, "veth").Nest(KindDetails, AddPeer));
        var error = _kernel.TryAsk(request);
        Netlink.Demand(error == Exists ? 0 : error, "create a veth pair");
        return error == 0;

        void AddPeer() =>
            request.Nest(
                Peer,
                () => Describe(inner, InnerMac).Add(Namespace, network.Number()),
                new byte[LinkHeadBytes]
            );

        NetlinkMessage Describe(string name, byte[] mac) =>
            request.Add(Name, name).Add(Mac, mac).Add(SendQueues, 1).Add(ReceiveQueues, 1);
    }

    /// <summary>Returns false if the kernel has no WireGuard.</summary>
    public bool TryCreateWireGuard(string name)
    {
        var request = About(NewLink, name, NetlinkMessage.Create);
        return _kernel.TryAsk(request.Nest(Details, () => request.Add(Kind, "wireguard"))) == 0;
    }

    /// <summary>Moves an interface into another namespace, with a queue of so many packets.</summary>
    public void Move(string name, SafeFileHandle network, int mtu, int queueLength) =>
        _kernel.Ask(
            About(SetLink, name).Add(Namespace, network.Number()).Add(Mtu, mtu).Add(QueueLength, queueLength),
            $"move {name}"
        );

    /// <summary>Routes a range to the outer end of a pair.</summary>
    /// <param name="hop">An address at the inner end.</param>
    public void RouteInwards(string name, InstanceRange range, uint hop)
    {
        var index = Raise(name);
        AddNeighbour(index, hop, InnerMac);
        Route(range, index, range.PrefixLength == 32 ? null : hop);
    }

    /// <summary>Routes everything to the inner end of a pair.</summary>
    public void RouteOutwards(string name)
    {
        Raise("lo");
        var index = Raise(name);
        var hop = Ipv4.Parse(NetworkLayout.NextHop);
        AddNeighbour(index, hop, OuterMac);
        Route(default, index, hop);
    }

    /// <summary>After <see cref="RouteOutwards"/>: has UDP for these ranges sent in fragments of at most this size.</summary>
    public void LimitDatagrams(string name, IEnumerable<InstanceRange> ranges, int mtu)
    {
        foreach (var range in ranges)
            Route(range, IndexOf(name), Ipv4.Parse(NetworkLayout.NextHop), mtu, UdpTable);
        var rule = new NetlinkMessage(
            NewRule,
            NetlinkMessage.Create,
            [Internet, 0, 0, 0, UdpTable, 0, 0, ToTable, 0, 0, 0, 0]
        );
        // It may exist. Without it, the first large datagram to a peer is answered with the path's MTU.
        _kernel.TryAsk(rule.Add(RuleProtocol, [Udp]));
    }

    /// <summary>Routes a range into a tunnel.</summary>
    public void RouteThrough(string name, InstanceRange range, int mtu) => Route(range, IndexOf(name), hop: null, mtu);

    /// <summary>It does nothing if there is no such route.</summary>
    public void Unroute(InstanceRange range) =>
        _kernel.TryAsk(
            new NetlinkMessage(
                DeleteRoute,
                0,
                [Internet, (byte)range.PrefixLength, 0, 0, MainTable, 0, AnyScope, 0, 0, 0, 0, 0]
            ).Add(Destination, BytesOf(range.First))
        );

    /// <param name="isHidden">Whether it must never become the source of a call.</param>
    public void Assign(string name, uint address, bool isHidden = false)
    {
        byte[] header = [Internet, 32, 0, isHidden ? HostScope : default, .. BitConverter.GetBytes(IndexOf(name))];
        var request = new NetlinkMessage(NewAddress, NetlinkMessage.CreateOrReplace, header);
        _kernel.Ask(request.Add(LocalAddress, BytesOf(address)), $"assign {Ipv4.Format(address)}");
    }

    /// <summary>It does nothing if the interface lacks the address.</summary>
    public void Unassign(string name, uint address)
    {
        byte[] header = [Internet, 32, 0, 0, .. BitConverter.GetBytes(IndexOf(name))];
        _kernel.TryAsk(new NetlinkMessage(DeleteAddress, 0, header).Add(LocalAddress, BytesOf(address)));
    }

    /// <summary>Brings an interface up, and returns its index.</summary>
    public int Raise(string name)
    {
        var index = IndexOf(name);
        _kernel.Ask(
            new NetlinkMessage(SetLink, 0, [0, 0, 0, 0, .. BitConverter.GetBytes(index), Up, 0, 0, 0, Up, 0, 0, 0]),
            $"bring {name} up"
        );
        return index;
    }

    public bool Has(string name) => _kernel.TryAsk(About(GetLink, name)) == 0;

    /// <summary>The packets that found its queue full; 0 if it is gone.</summary>
    public ulong CountDrops(string name)
    {
        var drops = 0UL;
        _kernel.TryAsk(About(GetLink, name), link =>
            drops = BitConverter.ToUInt64(NetlinkMessage.Find(link[LinkHeadBytes..], Counts)[SendDropsAt..])
        );
        return drops;
    }

    /// <summary>Removes an interface, and the other end of a pair. It does nothing if it is gone.</summary>
    public void Delete(string name)
    {
        var error = _kernel.TryAsk(About(DeleteLink, name));
        Netlink.Demand(error == NoDevice ? 0 : error, $"remove {name}");
    }

    /// <summary>The names of the pairs that were created with this group.</summary>
    public List<string> List(int group)
    {
        var names = new List<string>();
        _kernel.Ask(
            new NetlinkMessage(GetLink, NetlinkMessage.Dump, new byte[LinkHeadBytes]),
            "list the interfaces",
            link =>
            {
                var attributes = link[LinkHeadBytes..];
                if (NetlinkMessage.Find(attributes, Group).SequenceEqual(BitConverter.GetBytes(group)))
                    names.Add(Encoding.ASCII.GetString(NetlinkMessage.Find(attributes, Name)).TrimEnd('\0'));
            }
        );
        return names.FindAll(IsOwn);
    }

    public void Dispose() => _kernel.Dispose();

    private static NetlinkMessage About(ushort type, string name, ushort flags = 0) =>
        new NetlinkMessage(type, flags, new byte[LinkHeadBytes]).Add(Name, name);

    private static byte[] BytesOf(uint address) => Ipv4.ToAddress(address).GetAddressBytes();

    private int IndexOf(string name)
    {
        var index = 0;
        _kernel.Ask(About(GetLink, name), $"find {name}", link => index = BitConverter.ToInt32(link[IndexAt..]));
        return index;
    }

    private void Route(InstanceRange range, int index, uint? hop, int mtu = 0, byte table = MainTable)
    {
        var scope = hop is null ? LinkScope : default;
        var flags = hop is null ? default : OnLink;
        byte[] header = [Internet, (byte)range.PrefixLength, 0, 0, table, Static, scope, Unicast, flags, 0, 0, 0];
        var route = new NetlinkMessage(NewRoute, NetlinkMessage.CreateOrReplace, header);
        route.Add(Destination, BytesOf(range.First)).Add(Interface, index);
        if (hop is { } address)
            route.Add(NextHop, BytesOf(address));
        if (mtu > 0)
            route.Nest(Metrics, () => route.Add(MtuMetric, mtu));
        _kernel.Ask(route, $"add a route to {range}");
    }

    private void AddNeighbour(int index, uint address, byte[] mac)
    {
        byte[] header = [Internet, 0, 0, 0, .. BitConverter.GetBytes(index), Permanent, 0, 0, 0];
        var request = new NetlinkMessage(NewNeighbour, NetlinkMessage.CreateOrReplace, header);
        _kernel.Ask(
            request.Add(Destination, BytesOf(address)).Add(NeighbourMac, mac),
            $"add the neighbour {Ipv4.Format(address)}"
        );
    }
}
