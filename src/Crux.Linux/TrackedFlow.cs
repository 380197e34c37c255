using System.Buffers.Binary;
using System.Net.Sockets;

namespace Crux.Linux;

/// <summary>An IPv4 entry of the kernel's connection tracking. Every netlink socket here is for <see cref="Netlink.Netfilter"/>.</summary>
/// <param name="Source">Of its first packet as that arrived, like <paramref name="Destination"/>. For ICMP all ports are 0.</param>
/// <param name="Target">The destination after translation.</param>
/// <param name="SeenSource">The source after translation.</param>
public sealed record TrackedFlow(
    ProtocolType Protocol,
    NetAddress Source,
    NetAddress Destination,
    NetAddress Target,
    NetAddress SeenSource,
    bool IsAnswered
)
{
    private const ushort Change = 1 << 8,
        Get = (1 << 8) | 1,
        Delete = (1 << 8) | 2,
        GetCounts = (1 << 8) | 4,
        Nested = 0x8000;
    private const ushort Original = 1,
        Reply = 2,
        Status = 3,
        Mark = 8,
        MarkMask = 21;
    private const ushort Addresses = 1,
        Ports = 2,
        ProtocolNumber = 1,
        From = 1,
        To = 2;
    private const ushort Dropped = 10,
        Evicted = 11;
    private const uint SeenReply = 2;

    private static readonly byte[] Header = [2, 0, 0, 0];

    // The tuple of its replies. That of its first packet would also name a later flow from the same port to another target.
    private byte[] Key { get; init; } = [];

    /// <param name="mark">Bits that an entry's mark must have.</param>
    /// <exception cref="IOException">The kernel refuses.</exception>
    public static List<TrackedFlow> List(Netlink kernel, byte mark = 0)
    {
        var request = new NetlinkMessage(Get, NetlinkMessage.Dump, Header);
        if (mark != 0)
            request.Add(Mark, [0, 0, 0, mark]).Add(MarkMask, [0, 0, 0, mark]);
        var flows = new List<TrackedFlow>();
        kernel.Ask(request, "list the tracked connections", entry => flows.Add(Read(entry[Header.Length..])));
        return flows;
    }

    /// <summary>How often the kernel has dropped a packet or an entry because it had no room to track it.</summary>
    public static ulong CountDrops(Netlink kernel)
    {
        var sum = 0UL;
        kernel.TryAsk(new NetlinkMessage(GetCounts, NetlinkMessage.Dump, Header), cpu =>
        {
            sum += NumberOf(cpu[Header.Length..], Dropped);
            sum += NumberOf(cpu[Header.Length..], Evicted);
        });
        return sum;
    }

    /// <summary>Whether it has neither expired nor been replaced by a flow to another target.</summary>
    public bool IsTracked(Netlink kernel) => kernel.TryAsk(About(Get)) == 0;

    /// <summary>Its next packet counts as a first one. It does nothing if the entry has expired.</summary>
    public void Forget(Netlink kernel) => kernel.TryAsk(About(Delete));

    /// <summary>It does nothing if the entry has expired.</summary>
    public void SetMark(Netlink kernel, byte mark) => kernel.TryAsk(About(Change).Add(Mark, [0, 0, 0, mark]));

    private NetlinkMessage About(ushort type) => new NetlinkMessage(type, 0, Header).Add(Reply | Nested, Key);

    private static TrackedFlow Read(ReadOnlySpan<byte> entry)
    {
        var original = NetlinkMessage.Find(entry, Original);
        var reply = NetlinkMessage.Find(entry, Reply);
        var protocol = NetlinkMessage.Find(NetlinkMessage.Find(original, Ports), ProtocolNumber)[0];
        var isAnswered = (NumberOf(entry, Status) & SeenReply) != 0;
        return new(
            (ProtocolType)protocol,
            EndOf(original, From),
            EndOf(original, To),
            EndOf(reply, From),
            EndOf(reply, To),
            isAnswered
        )
        {
            Key = reply.ToArray(),
        };
    }

    private static NetAddress EndOf(ReadOnlySpan<byte> tuple, int end)
    {
        var port = NetlinkMessage.Find(NetlinkMessage.Find(tuple, Ports), ProtocolNumber + end);
        var address = NumberOf(NetlinkMessage.Find(tuple, Addresses), end);
        return NetAddress.V4(address, port.IsEmpty ? default : BinaryPrimitives.ReadUInt16BigEndian(port));
    }

    private static uint NumberOf(ReadOnlySpan<byte> attributes, int type) =>
        NetlinkMessage.Find(attributes, type) is { IsEmpty: false } value
            ? BinaryPrimitives.ReadUInt32BigEndian(value)
            : 0;
}
