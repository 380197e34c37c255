using System.Collections.Concurrent;
using System.Threading.Channels;
using Crux.Machines.Registry;
using Crux.Plumbing;
using Crux.Store.Discovery;
using Crux.Store.Wire;
using Grpc.Core;

namespace Crux.Store.Keepers;

/// <summary>Sends Raft messages to other nodes, in order and in batches. Messages that can't be sent are dropped, and Raft repeats them.</summary>
internal sealed class RaftTransport(
    InfoPeers peers,
    BirthStore births,
    Action<NodeId, IEnumerable<RaftMessage>> receive,
    ChangeSignal changed,
    CancellationToken stopping
)
{
    /// <summary>With this many messages waiting for one node, the oldest is dropped.</summary>
    private const int MaxQueued = 64;

    /// <summary>Beyond this many remembered replicas a table is cleared; it fills again from the next messages.</summary>
    private const int MaxRemembered = 256;

    private const int BatchBytes = 1 << 20;

    private readonly Dictionary<NodeId, ChannelWriter<RaftMessage>> _queues = [];
    private readonly ConcurrentDictionary<ulong, NodeId> _senders = new();
    private readonly ConcurrentDictionary<ulong, bool> _lost = new();
    private readonly ConcurrentDictionary<ulong, string> _diskProblems = new();

    /// <summary>Whether a replica's node has said that it no longer has that log.</summary>
    public bool IsLost(ulong replica) => _lost.ContainsKey(replica);

    /// <summary>What a replica's node last said about its disk; empty if nothing is wrong, or it no longer answers.</summary>
    public string DiskProblemOf(ulong replica) => _diskProblems.GetValueOrDefault(replica, "");

    /// <summary>Notes where a replica is, since a follower must answer a leader that its roster does not name yet.</summary>
    public void Remember(ulong replica, NodeId node) => Put(_senders, replica, node);

    /// <summary>Queues messages. Only the replica's thread calls it.</summary>
    public void Send(List<RaftMessage> messages, Roster roster)
    {
        foreach (var message in messages)
        {
            var keeper = roster.Keepers.FirstOrDefault(keeper => keeper.Replica == message.To);
            if (
                (
                    keeper is null
                        ? (_senders.TryGetValue(message.To, out var sender) ? sender : null)
                        : peers.Find(keeper)?.Id
                ) is
                { } node
            )
                QueueOf(node).TryWrite(message);
        }
    }

    private static void Put<T>(ConcurrentDictionary<ulong, T> table, ulong replica, T value)
    {
        if (!table.ContainsKey(replica) && table.Count >= MaxRemembered)
            table.Clear();
        table[replica] = value;
    }

    private void NoteDisk(RaftBatch batch, string problem)
    {
        foreach (var message in batch.Messages)
        {
            if (problem.Length > 0)
                Put(_diskProblems, message.To, OneLine.Of(problem));
            else
                _diskProblems.TryRemove(message.To, out _);
        }
    }

    private ChannelWriter<RaftMessage> QueueOf(NodeId node)
    {
        if (_queues.TryGetValue(node, out var known))
            return known;
        foreach (var gone in _queues.Keys.Where(id => peers.View.Find(id) is null).ToList())
        {
            _queues[gone].Complete();
            _queues.Remove(gone);
        }
        var queue = Channel.CreateBounded<RaftMessage>(
            new BoundedChannelOptions(MaxQueued) { FullMode = BoundedChannelFullMode.DropOldest, SingleReader = true }
        );
        _ = DeliverAsync(node, queue.Reader);
        return _queues[node] = queue.Writer;
    }

    private Task<Delivered> CallOnceAsync(Member member, RaftBatch batch) =>
        peers.CallAsync(member, (client, call) => client.DeliverAsync(batch, call), RaftLink.DeliveryLimit, stopping);

    private async Task DeliverAsync(NodeId node, ChannelReader<RaftMessage> queue)
    {
        using var link = new RaftLink(peers.Connect, CallOnceAsync, stopping);
        while (await queue.WaitToReadAsync(stopping))
        {
            var batch = new RaftBatch
            {
                Flock = peers.Flock,
                Store = births.Birth!.Store,
                TakesReplies = true,
            };
            for (var bytes = 0; bytes < BatchBytes && queue.TryRead(out var message); bytes += message.CalculateSize())
                batch.Messages.Add(message);
            if (peers.View.Find(node) is not { } member)
            {
                NoteDisk(batch, "");
                continue;
            }
            try
            {
                var receipt = await link.DeliverAsync(member, batch);
                NoteDisk(batch, receipt.DiskProblem);
                if (receipt.Replies.Count > 0)
                    receive(node, receipt.Replies);
                foreach (
                    var message in batch.Messages.Where(message =>
                        receipt.HasReplica && message.To != receipt.Replica && !IsLost(message.To)
                    )
                )
                {
                    Put(_lost, message.To, true);
                    changed.Raise();
                }
                if (receipt.HasReplica)
                    _lost.TryRemove(receipt.Replica, out _);
            }
            catch (RpcException)
            {
                // Raft treats this as lost messages.
                NoteDisk(batch, "");
            }
        }
    }
}
