using System.Buffers.Binary;

namespace Crux.Linux;

/// <summary>A TCP socket of any process in one network namespace. See sock_diag(7).</summary>
/// <param name="Idle">Since it has last sent or received data.</param>
/// <param name="Request">Names it to the kernel.</param>
public sealed record TcpSocket(NetAddress Local, NetAddress Remote, TcpState State, TimeSpan Idle, byte[] Request)
{
    private const ushort ByFamily = 20,
        Destroy = 21,
        Info = 2;
    private const byte Internet = 2,
        Internet6 = 10,
        Tcp = 6;
    private const int IdAt = 4,
        IdBytes = 48,
        AttributesAt = 72,
        LastSentAt = 44,
        LastReceivedAt = 52;

    /// <summary>Those in the given states. IPv6 sockets are among them, because they carry IPv4 connections too.</summary>
    /// <param name="kernel">For <see cref="Netlink.SocketDiagnostics"/>.</param>
    public static List<TcpSocket> List(Netlink kernel, params TcpState[] states)
    {
        var wanted = states.Aggregate(0, (bits, state) => bits | (1 << (int)state));
        var sockets = new List<TcpSocket>();
        foreach (var family in (byte[])[Internet, Internet6])
        {
            var request = new NetlinkMessage(
                ByFamily,
                NetlinkMessage.Dump,
                RequestOf(family, wanted, new byte[IdBytes])
            );
            // A kernel without IPv6 refuses the second.
            kernel.TryAsk(request, reply => sockets.Add(Read(reply)));
        }
        return sockets;
    }

    /// <summary>Makes its program get an error. It does nothing if the socket is gone, or the kernel lacks this call.</summary>
    public void Abort(Netlink kernel) => kernel.TryAsk(new NetlinkMessage(Destroy, 0, Request));

    private static byte[] RequestOf(byte family, int states, ReadOnlySpan<byte> id) =>
        [family, Tcp, 1 << (Info - 1), 0, .. BitConverter.GetBytes(states), .. id];

    private static TcpSocket Read(ReadOnlySpan<byte> reply)
    {
        var family = reply[0];
        var id = reply.Slice(IdAt, IdBytes);
        var addressBytes = family == Internet ? 4 : 16;
        var info = NetlinkMessage.Find(reply[AttributesAt..], Info);
        var idleMs = info.IsEmpty
            ? 0
            : Math.Min(BitConverter.ToUInt32(info[LastSentAt..]), BitConverter.ToUInt32(info[LastReceivedAt..]));
        return new(
            NetAddress.From(new(id.Slice(4, addressBytes)), BinaryPrimitives.ReadUInt16BigEndian(id)),
            NetAddress.From(new(id.Slice(20, addressBytes)), BinaryPrimitives.ReadUInt16BigEndian(id[2..])),
            (TcpState)reply[1],
            TimeSpan.FromMilliseconds(idleMs),
            RequestOf(family, states: -1, id)
        );
    }
}
