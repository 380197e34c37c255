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
        SocketError.AccessDenied => new("own-firewall", true, $"This machine's own firewall stops datagrams of this node, the last one to {To}.",
            "Allow the flock's UDP port out: 'nft list ruleset' shows what forbids it. A full table of tracked connections does the same: 'dmesg' says so."),
        SocketError.NetworkUnreachable or SocketError.HostUnreachable or SocketError.NetworkDown => new("not-sent", true, $"This machine has no route for datagrams of this node, the last one to {To}.",
            $"'ip link' tells whether its interface is up, and 'ip route get {To.ToIPAddress()}' whether a route leads there."),
        _ => new("not-sent", true, $"This machine's kernel refuses datagrams of this node ({Error}), the last one to {To}.",
            $"'ip route get {To.ToIPAddress()}' may tell why, or 'dmesg': a table of neighbours that overflows, for one."),
    };
}
