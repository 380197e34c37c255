using System.Net;
using Crux.Contracts.Instances;
using Crux.Node.Systems;
using Crux.Picket.Volumes;
using Crux.Plumbing;
using Crux.Scheduling.Replication;

namespace Crux.Placement.Replicas;

/// <summary>Gives the launcher the WireGuard keys of the nodes that have the other copies. A key lives only until its machine restarts.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class ReplicaLinks(NodeContext node, ReplicaAccess access, PlacementReporter reporter)
{
    /// <summary>From the flock's port to that of the links.</summary>
    private const int PortOffset = 3;

    private static readonly TimeSpan ExchangePeriod = TimeSpan.FromSeconds(1),
        ExchangeLimit = TimeSpan.FromSeconds(10);

    private readonly Wakeup _wakeup = new(node.Clock.Time);

    /// <summary>Call it when the node's copies may have changed.</summary>
    public void Review() => _wakeup.Set();

    /// <summary>Makes sure that the node has its end of the links.</summary>
    /// <exception cref="InstanceRefusedException">It can't have one.</exception>
    public Task<ReplicaLinkEnd> OpenAsync(CancellationToken cancellationToken) => TellAsync([], cancellationToken);

    /// <exception cref="InstanceRefusedException">No copy names that node, or the launcher fails.</exception>
    public Task<ReplicaLinkEnd> AcceptAsync(NodeId caller, ReplicaLinkEnd end, CancellationToken cancellationToken)
    {
        var isNamed = access.Copies.Any(copy => ReplicaSets.IdOf(copy.Peer).Node == caller);
        if (!isNamed || node.View.Current.Find(caller) is not { } member)
            throw new InstanceRefusedException("No copy of this node names the caller yet.");
        return TellAsync([PeerOf(member, end)], cancellationToken);
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var exchanges = new Dictionary<NodeId, Task>();
        while (true)
        {
            // An exchange fails only if something is broken, and that stops the daemon.
            await Task.WhenAll(exchanges.Values.Where(exchange => exchange.IsFaulted));
            foreach (var (peer, _) in exchanges.Where(it => it.Value.IsCompleted).ToList())
                exchanges.Remove(peer);
            var apart = access
                .Copies.Where(copy => copy.Link != CopyLink.Connected)
                .Select(copy => ReplicaSets.IdOf(copy.Peer).Node);
            foreach (var peer in apart.Except(exchanges.Keys).ToList())
                exchanges[peer] = ExchangeAndRestAsync(peer, cancellationToken);
            await _wakeup.WaitAsync(
                exchanges.Count > 0 ? ExchangePeriod / 2 : Timeout.InfiniteTimeSpan,
                cancellationToken
            );
        }
    }

    private static ReplicaLinkPeer PeerOf(Member member, ReplicaLinkEnd end) =>
        new()
        {
            Node = ReplicaSets.BytesOf(member.Id),
            Key = end.Key,
            Endpoint = new IPEndPoint(member.Address.ToIPAddress(), (ushort)end.Port).ToString(),
        };

    private Task<ReplicaLinkEnd> TellAsync(ReplicaLinkPeer[] peers, CancellationToken cancellationToken)
    {
        var call = new ReplicaLinkCall
        {
            Node = ReplicaSets.BytesOf(node.Facts.Id),
            // Nodes on loopback share a machine, and a device listens on all its addresses.
            Port = node.Facts.Address.IsLoopback ? 0u : unchecked((ushort)(node.Facts.Address.Port + PortOffset)),
            Peers = { peers },
        };
        return access.LinkAsync(call, cancellationToken);
    }

    private async Task ExchangeAndRestAsync(NodeId peer, CancellationToken cancellationToken)
    {
        try
        {
            if (node.View.Current.MayBeUnnamed(peer))
                await node.Orders.MeetEverybodyAsync(cancellationToken);
            if (node.View.Current.Find(peer) is { } member)
                await ExchangeAsync(member, cancellationToken);
        }
        catch (Exception problem)
            when ((CallFault.IsOfNetwork(problem) || problem is InstanceRefusedException or InvalidOperationException)
                && !cancellationToken.IsCancellationRequested
            )
        {
            reporter.KeysNotExchanged(problem.Message);
        }
        await Task.Delay(ExchangePeriod, node.Clock.Time, cancellationToken);
    }

    private async Task ExchangeAsync(Member member, CancellationToken cancellationToken)
    {
        var own = await OpenAsync(cancellationToken);
        var other = await new ReplicaPeers.ReplicaPeersClient(node.Peers.Connect(member)).ExchangeKeysAsync(
            own,
            deadline: DateTime.UtcNow + ExchangeLimit,
            cancellationToken: cancellationToken
        );
        await TellAsync([PeerOf(member, other)], cancellationToken);
    }
}
