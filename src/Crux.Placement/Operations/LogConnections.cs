using Crux.Services;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>
/// The connections on which a node reads the logs of others: one to each, for as long as a call needs it.
/// They are not the node's shared channels, because it keeps only 64 of those, and each further one ends the calls on the oldest.
/// </summary>
/// <remarks>Thread-safe. All readers share them, because a node accepts only a few connections from another.</remarks>
internal sealed class LogConnections(IPeers peers)
{
    private readonly Dictionary<(NodeId Node, uint Incarnation, NetAddress Address), Connection> _open = [];

    /// <summary>Each call needs one of <see cref="Release"/>.</summary>
    public CallInvoker Take(Member member)
    {
        lock (_open)
        {
            if (!_open.TryGetValue(KeyOf(member), out var connection))
            {
                var separate = peers.OpenSeparate(member);
                connection = new Connection(separate.Invoker, separate.Connection, Readers: 0);
            }
            _open[KeyOf(member)] = connection with { Readers = connection.Readers + 1 };
            return connection.Invoker;
        }
    }

    public void Release(Member member)
    {
        Connection connection;
        lock (_open)
        {
            connection = _open[KeyOf(member)];
            if (connection.Readers > 1)
            {
                _open[KeyOf(member)] = connection with { Readers = connection.Readers - 1 };
                return;
            }
            _open.Remove(KeyOf(member));
        }
        connection.Channel.Dispose();
    }

    private static (NodeId, uint, NetAddress) KeyOf(Member member) => (member.Id, member.Incarnation, member.Address);

    private sealed record Connection(CallInvoker Invoker, IDisposable Channel, int Readers);
}
