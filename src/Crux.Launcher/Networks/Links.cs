using System.Net;
using System.Text;
using Crux.Linux;
using Microsoft.Win32.SafeHandles;

namespace Crux.Launcher.Networks;

/// <summary>The veth pairs between the node and its private networks, in the calling thread's namespace. See rtnetlink(7).</summary>
/// <remarks>The node's end usually has no address, and each end knows the other's MAC. So there is no bridge and no ARP.</remarks>
public sealed class Links : IDisposable
{
    public const string Prefix = "crux",
        Inner = "eth0";

    private const ushort NewLink = 16,
        DeleteLink = 17,
        GetLink = 18,
        SetLink = 19,
        NewAddress = 20,
        NewRoute = 24,
        NewNeighbour = 28;
    private const ushort Mac = 1,
        Name = 3,
        Details = 18,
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
        NextHop = 5;
    private const byte Internet = 2,
        MainTable = 254,
        Static = 4,
        Unicast = 1,
        LinkScope = 253,
        // The kernel never chooses such an address as the source of a call of the node's own.
        HostScope = 254,
        OnLink = 4,
        Permanent = 0x80,
        Up = 1;
    private const int LinkHeadBytes = 16,
        Exists = 17,
        NoDevice = 19;

    private static readonly byte[] OuterMac = [0xEE, 0x63, 0x72, 0x75, 0x78, 1],
        InnerMac = [0xEE, 0x63, 0x72, 0x75, 0x78, 2];

    private readonly Netlink _kernel = new(Netlink.Routing);

    public static string NameOf(IPAddress address) => $"{Prefix}{NetAddress.From(address, 0).V4Bits:x8}";

    /// <summary>Whether an interface belongs to a private network of any launcher.</summary>
    public static bool IsOwn(string name) =>
        name.Length == Prefix.Length + 8
        && name.StartsWith(Prefix, StringComparison.Ordinal)
        && name[Prefix.Length..].All(char.IsAsciiHexDigitLower);

    /// <summary>Creates the pair for an address. Returns false if it exists: the name is the claim, also among several launchers.</summary>
    public bool TryCreate(IPAddress address, int group, SafeFileHandle network)
    {
        var request = new NetlinkMessage(NewLink, NetlinkMessage.Create, new byte[LinkHeadBytes]);
        Describe(NameOf(address), OuterMac).Add(Group, group);
        request.Nest(Details, () => request.Add(Kind, "veth").Nest(KindDetails, AddPeer));
        var error = _kernel.TryAsk(request);
        Netlink.Demand(error == Exists ? 0 : error, "create a veth pair");
        return error == 0;

        void AddPeer() =>
            request.Nest(
                Peer,
                () => Describe(Inner, InnerMac).Add(Namespace, network.Number()),
                new byte[LinkHeadBytes]
            );

        NetlinkMessage Describe(string name, byte[] mac) =>
            request.Add(Name, name).Add(Mac, mac).Add(SendQueues, 1).Add(ReceiveQueues, 1);
    }

    /// <summary>On the node: routes the address to its link.</summary>
    public void ConnectOutside(IPAddress address)
    {
        var index = Raise(NameOf(address));
        AddNeighbour(index, address, InnerMac);
        var route = new NetlinkMessage(
            NewRoute,
            NetlinkMessage.Create,
            [Internet, 32, 0, 0, MainTable, Static, LinkScope, Unicast, 0, 0, 0, 0]
        );
        _kernel.Ask(
            route.Add(Destination, address.GetAddressBytes()).Add(Interface, index),
            $"add a route to {address}"
        );
    }

    /// <summary>On the node: gives its end of the link the address by which that instance calls it.</summary>
    public void AddNodeAddress(IPAddress instance) =>
        Assign(Libc.InterfaceIndex(NameOf(instance)), IPAddress.Parse(NetworkLayout.Node), HostScope);

    /// <summary>Inside: takes the address, and routes everything to the node.</summary>
    public void ConnectInside(IPAddress address)
    {
        Raise("lo");
        var (index, router) = (Raise(Inner), IPAddress.Parse(NetworkLayout.Router));
        Assign(index, address, scope: 0);
        AddNeighbour(index, router, OuterMac);
        var route = new NetlinkMessage(
            NewRoute,
            NetlinkMessage.Create,
            [Internet, 0, 0, 0, MainTable, Static, 0, Unicast, OnLink, 0, 0, 0]
        );
        _kernel.Ask(route.Add(NextHop, router.GetAddressBytes()).Add(Interface, index), "add the default route");
    }

    /// <summary>Removes both ends. It does nothing if they are gone.</summary>
    public void Delete(string name)
    {
        var error = _kernel.TryAsk(new NetlinkMessage(DeleteLink, 0, new byte[LinkHeadBytes]).Add(Name, name));
        Netlink.Demand(error == NoDevice ? 0 : error, $"remove {name}");
    }

    /// <summary>The names of the links that the launcher with this group has created.</summary>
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

    // Returns its index.
    private int Raise(string name)
    {
        var index = Libc.InterfaceIndex(name);
        _kernel.Ask(
            new NetlinkMessage(SetLink, 0, [0, 0, 0, 0, .. BitConverter.GetBytes(index), Up, 0, 0, 0, Up, 0, 0, 0]),
            $"bring {name} up"
        );
        return index;
    }

    private void Assign(int index, IPAddress address, byte scope)
    {
        var request = new NetlinkMessage(
            NewAddress,
            NetlinkMessage.Create,
            [Internet, 32, 0, scope, .. BitConverter.GetBytes(index)]
        );
        _kernel.Ask(request.Add(LocalAddress, address.GetAddressBytes()), $"assign {address}");
    }

    private void AddNeighbour(int index, IPAddress address, byte[] mac)
    {
        var request = new NetlinkMessage(
            NewNeighbour,
            NetlinkMessage.Create,
            [Internet, 0, 0, 0, .. BitConverter.GetBytes(index), Permanent, 0, 0, 0]
        );
        _kernel.Ask(
            request.Add(Destination, address.GetAddressBytes()).Add(NeighbourMac, mac),
            $"add the neighbour {address}"
        );
    }
}
