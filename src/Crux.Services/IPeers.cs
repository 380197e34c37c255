using Grpc.Core;

namespace Crux.Services;

/// <summary>The way to other nodes' services: TLS, with the very node pinned that is meant.</summary>
/// <remarks>Thread-safe.</remarks>
public interface IPeers
{
    /// <summary>
    /// How long a connection waits for its handshake. A new leader has hundreds in line, and who leaves the line wastes the work that
    /// is then done for it (docs/adr/0073).
    /// </summary>
    static readonly TimeSpan TurnLimit = TimeSpan.FromSeconds(30);

    /// <summary>
    /// A call invoker to the peer services of <paramref name="member"/>. Nothing connects before the first call; a call to a node
    /// that is away fails with UNAVAILABLE, one to a node that is not the one meant with INTERNAL.
    /// </summary>
    CallInvoker Connect(Member member);

    /// <summary>Whether a call to this node would need no handshake now.</summary>
    bool IsConnected(NodeId node) => false;

    /// <summary>Whether nothing at all answers at a node's address for a second and a half, not even its kernel.</summary>
    Task<bool> IsSilentAsync(NetAddress address, CancellationToken cancellationToken) => Task.FromResult(false);

    /// <summary>An invoker on a connection of its own, for a call that may stop reading and must not hold up others. The caller disposes it.</summary>
    (CallInvoker Invoker, IDisposable Connection) OpenSeparate(Member member) => throw new NotSupportedException("These peers have no separate connections.");

    /// <summary>Opens a separate connection that speaks HTTP/1.1, for bulk data. The other node sends on it at low priority. The caller disposes it.</summary>
    Task<Stream> OpenBulkAsync(Member member, CancellationToken cancellationToken) => throw new NotSupportedException("These peers carry no bulk data.");

    /// <summary>
    /// Has the keys of the members at these hosts fetched where they are not known, or of all members. They show in the group's view when
    /// they have come; whoever still misses one asks again.
    /// </summary>
    void Seek(IReadOnlyList<NetAddress> hosts, bool everybody)
    {
        // A group whose members all know each other has nothing to fetch.
    }
}
