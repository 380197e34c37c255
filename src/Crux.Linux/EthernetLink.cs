using System.Net;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Crux.Linux;

/// <summary>An interface that speaks Ethernet: a card, a bond, a bridge or a VLAN.</summary>
public sealed partial record EthernetLink(int Index, string Name, ReadOnlyMemory<byte> Mac, bool HasCarrier)
{
    private const ushort GetLink = 18,
        NewNeighbour = 28,
        DeleteNeighbour = 29,
        GetNeighbour = 30;
    private const ushort LinkMac = 1,
        LinkName = 3,
        NeighbourAddress = 1,
        NeighbourMac = 2;
    private const ushort Ethernet = 1,
        Reachable = 0x02,
        Stale = 0x04,
        Permanent = 0x80;
    private const int LinkHeadBytes = 16,
        NeighbourHeadBytes = 12,
        TypeAt = 2,
        FlagsAt = 8,
        StateAt = 8,
        Running = 0x40;
    private const byte PacketFamily = 17,
        Raw = 3,
        Resolve = 1;

    /// <summary>Null if there is no such interface, or it is of another kind.</summary>
    public static EthernetLink? Find(Netlink kernel, int index)
    {
        EthernetLink? found = null;
        byte[] header = [0, 0, 0, 0, .. BitConverter.GetBytes(index), 0, 0, 0, 0, 0, 0, 0, 0];
        kernel.TryAsk(new NetlinkMessage(GetLink, 0, header), reply =>
        {
            if (BitConverter.ToUInt16(reply[TypeAt..]) != Ethernet)
                return;
            var name = Encoding.UTF8.GetString(NetlinkMessage.Find(reply[LinkHeadBytes..], LinkName)).TrimEnd('\0');
            var mac = NetlinkMessage.Find(reply[LinkHeadBytes..], LinkMac).ToArray();
            found = new(index, name, mac, (BitConverter.ToInt32(reply[FlagsAt..]) & Running) != 0);
        });
        return found;
    }

    /// <summary>Sends one whole frame, if there is room for it. It needs root.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public void Send(ReadOnlySpan<byte> frame)
    {
        // With the protocol 0 the socket receives nothing.
        using var socket = Libc.Own(
            Libc.Socket(PacketFamily, Raw | Libc.CloseOnExec | Libc.NonBlocking, 0),
            "open a packet socket"
        );
        // struct sockaddr_ll: the family, the frame's type, and the interface.
        byte[] target = [PacketFamily, 0, frame[12], frame[13], .. BitConverter.GetBytes(Index), .. new byte[12]];
        Libc.Demand((int)SendTo(socket, frame, frame.Length, 0, target, target.Length), $"send on {Name}");
    }

    /// <summary>Has the kernel forget who has an address, and ask the network again. It needs root.</summary>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public void AskWhoHas(Netlink kernel, IPAddress address)
    {
        // An administrator has made such an entry.
        if (ReadNeighbour(kernel, address).State == Permanent)
            return;
        kernel.TryAsk(About(DeleteNeighbour, 0, address));
        kernel.Ask(About(NewNeighbour, NetlinkMessage.CreateOrReplace, address, Resolve), $"look for {address}");
    }

    /// <summary>After <see cref="AskWhoHas"/>: the MAC that has answered; null if none has.</summary>
    public string? FindWhoHas(Netlink kernel, IPAddress address) =>
        ReadNeighbour(kernel, address) is (Reachable or Stale or Permanent, var mac) ? mac : null;

    [LibraryImport("libc", EntryPoint = "sendto", SetLastError = true)]
    private static partial nint SendTo(
        SafeFileHandle socket,
        ReadOnlySpan<byte> data,
        nint length,
        int flags,
        ReadOnlySpan<byte> target,
        int targetLength
    );

    private (ushort State, string Mac) ReadNeighbour(Netlink kernel, IPAddress address)
    {
        (ushort State, string Mac) found = (0, "");
        kernel.TryAsk(About(GetNeighbour, 0, address), reply =>
        {
            var mac = NetlinkMessage.Find(reply[NeighbourHeadBytes..], NeighbourMac).ToArray();
            found = (BitConverter.ToUInt16(reply[StateAt..]), string.Join(':', mac.Select(part => $"{part:x2}")));
        });
        return found;
    }

    private NetlinkMessage About(ushort type, ushort flags, IPAddress address, byte entryFlags = 0)
    {
        // struct ndmsg.
        byte[] header =
        [
            SharedAddresses.FamilyOf(address),
            0,
            0,
            0,
            .. BitConverter.GetBytes(Index),
            0,
            0,
            entryFlags,
            0,
        ];
        return new NetlinkMessage(type, flags, header).Add(NeighbourAddress, address.GetAddressBytes());
    }
}
