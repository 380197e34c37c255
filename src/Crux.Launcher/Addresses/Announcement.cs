using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Crux.Launcher.Addresses;

/// <summary>The Ethernet frame that tells a network which MAC has an address now. It does no IO.</summary>
internal static class Announcement
{
    private const byte Icmp6 = 58;

    private static readonly byte[] AllNodes = IPAddress.Parse("ff02::1").GetAddressBytes();

    public static byte[] Of(IPAddress address, ReadOnlySpan<byte> mac) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? GratuitousArp(address.GetAddressBytes(), mac)
            : NeighbourAdvertisement(address.GetAddressBytes(), mac);

    // RFC 5227, section 2.3: a request whose sender and target are both the address.
    private static byte[] GratuitousArp(byte[] address, ReadOnlySpan<byte> mac)
    {
        byte[] ethernet = [0xFF, 0xFF, 0xFF, 0xFF, 0xFF, 0xFF, .. mac, 0x08, 0x06];
        byte[] request = [0, 1, 0x08, 0, 6, 4, 0, 1];
        return [.. ethernet, .. request, .. mac, .. address, .. new byte[mac.Length], .. address];
    }

    // RFC 4861, sections 4.4 and 7.2.6: to all nodes, with the flag that overrides what they have cached.
    private static byte[] NeighbourAdvertisement(byte[] address, ReadOnlySpan<byte> mac)
    {
        const byte Advertisement = 136,
            Override = 0x20,
            TargetMac = 2,
            HopLimit = 255;
        byte[] message = [Advertisement, 0, 0, 0, Override, 0, 0, 0, .. address, TargetMac, 1, .. mac];
        var length = (byte)message.Length;
        var sum = Checksum([.. address, .. AllNodes, 0, 0, 0, length, 0, 0, 0, Icmp6, .. message]);
        BinaryPrimitives.WriteUInt16BigEndian(message.AsSpan(2), sum);
        byte[] ethernet = [0x33, 0x33, 0, 0, 0, 1, .. mac, 0x86, 0xDD];
        byte[] packet = [0x60, 0, 0, 0, 0, length, Icmp6, HopLimit, .. address, .. AllNodes];
        return [.. ethernet, .. packet, .. message];
    }

    private static ushort Checksum(byte[] bytes)
    {
        var sum = bytes.Chunk(2).Sum(pair => BinaryPrimitives.ReadUInt16BigEndian(pair));
        while (sum > ushort.MaxValue)
            sum = (sum & ushort.MaxValue) + (sum >> 16);
        return (ushort)~sum;
    }
}
