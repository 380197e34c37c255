using System.Net.Sockets;

namespace Crux.Services.Operator;

/// <summary>This machine's own kernel keeps refusing the flock's datagrams.</summary>
/// <param name="Error">Why it refused the last one.</param>
/// <param name="To">Whom that was for.</param>
public sealed record SendRefusal(SocketError Error, NetAddress To)
{
    /// <summary>What to say of it.</summary>
    public Finding Finding => Error switch
    {
        SocketError.AccessDenied => new("own-firewall", true, $"This machine's own firewall blocks this node's datagrams, most recently to {To}.",
            "Allow the flock's UDP port out: 'nft list ruleset' shows what blocks it. A full conntrack table has the same effect: see 'dmesg'."),
        SocketError.NetworkUnreachable or SocketError.HostUnreachable or SocketError.NetworkDown => new("not-sent", true, $"This machine has no route for this node's datagrams, most recently to {To}.",
            $"'ip link' tells whether its interface is up, and 'ip route get {To.ToIPAddress()}' whether a route leads there."),
        _ => new("not-sent", true, $"This machine's kernel refuses this node's datagrams ({Error}), most recently to {To}.",
            $"'ip route get {To.ToIPAddress()}' or 'dmesg' may show why, for example a neighbour table overflow."),
    };
}
