using Crux.Intent.Hordes;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Hordes.Peers;

/// <summary>Keeps each side's list of the other's nodes current, and tells a peer that it was removed.</summary>
internal sealed class PeerDriver(NodeContext node, IGroupInfo info, HordeMirror mirror)
{
    private const int MaxAtOnce = 16;

    private static readonly TimeSpan Period = TimeSpan.FromSeconds(10),
        Pause = TimeSpan.FromMilliseconds(500);

    /// <summary>Whether this node's view may replace the peer's list of nodes.</summary>
    public bool KnowsAllNodes => node.View.Current is { Grade: LeaderGrade.Fenced, IsPartial: false };

    public static PeerGreeting GreetingFor(NodeContext node, HordeBook book, Peer peer, bool withNodes) =>
        new()
        {
            Horde = peer.Contacts!.Horde,
            Sender = OwnContacts.Describe(node, book, peer.Document.Record, withNodes),
        };

    public async Task RunAsync(CancellationToken stopping)
    {
        await mirror.Loaded.WaitAsync(stopping);
        var wakeup = new Wakeup(node.Clock.Time);
        await Loops.UntilFirstEndsAsync(
            stopping,
            token => ExchangeAllAsync(wakeup, token),
            async token =>
            {
                await foreach (var _ in Changes.WatchAsync([mirror.WatchAsync, node.View.WatchAsync], token))
                    wakeup.Set();
                await Task.Delay(Timeout.InfiniteTimeSpan, token);
            }
        );
    }

    /// <summary>Stores what the peer said of itself.</summary>
    public async Task LearnAsync(Peer peer, PeerContacts told, bool hasEnded, CancellationToken cancellationToken)
    {
        var (old, key) = (peer.Contacts!, HordeKeys.ContactsOf(peer.Document.Record));
        var next = new PeerContacts
        {
            Id = old.Id,
            Flock = old.Flock,
            Horde = old.Horde,
            Ended = old.Ended || hasEnded,
            Nodes = { told.Nodes.Count > 0 ? told.Nodes : old.Nodes },
        };
        if (
            !old.Ended
            && !next.Equals(old)
            && !(
                await info.CommitAsync(
                    new([new(key, peer.StoredContacts!.Revision)], [new(key, next.ToByteArray())]),
                    cancellationToken
                )
            ).Succeeded
        )
            throw CallFault.Refused("The peering changed at the same time. Run the command again.");
    }

    public async Task<PeerState> ProbeAsync(Peer peer, CancellationToken cancellationToken)
    {
        var hordes = mirror.Current;
        var reply =
            hordes.IsActive(peer) && !peer.IsInThisFlock ? await TryExchangeAsync(peer, cancellationToken) : null;
        return new()
        {
            Peering = peer.Peering,
            Flock = peer.Contacts?.Flock ?? "",
            Horde = peer.Contacts?.Horde ?? "",
            Imports = { (peer.IsInThisFlock ? hordes.OtherSideOf(peer)?.Peering.Exports : reply?.Exports) ?? [] },
            State =
                !hordes.Accepts(peer.Document) ? "unsigned"
                : peer.Contacts is null
                    ? node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds() < peer.Peering.ExpiresUnixMs ? "invited"
                        : "expired"
                : !hordes.IsActive(peer) || reply is { Sender.Ended: true } ? "ended"
                : peer.IsInThisFlock || reply is not null ? "connected"
                : "unreachable",
        };
    }

    // The leader, and on average one other node: the peer may not know a leader that joined while the flocks were apart.
    private async Task ExchangeAllAsync(Wakeup wakeup, CancellationToken cancellationToken)
    {
        while (true)
        {
            var view = node.View.Current;
            var due = mirror
                .Book.Peers.SelectMany(peers => peers)
                .Where(peer =>
                    peer is { IsInThisFlock: false, Contacts.Ended: false } && mirror.Current.Accepts(peer.Document)
                )
                .ToList();
            if (view.Leader == view.Self || Random.Shared.Next(view.Size) == 0)
                await Parallel.ForEachAsync(
                    due,
                    new ParallelOptions { MaxDegreeOfParallelism = MaxAtOnce, CancellationToken = cancellationToken },
                    async (peer, token) => await TryExchangeAsync(peer, token)
                );
            await Task.Delay(Pause, node.Clock.Time, cancellationToken);
            await wakeup.WaitAsync(due.Count > 0 ? Period : Timeout.InfiniteTimeSpan, cancellationToken);
        }
    }

    private async Task<PeerGreeting?> TryExchangeAsync(Peer peer, CancellationToken cancellationToken)
    {
        var (greeting, reply) = (
            GreetingFor(node, mirror.Book, peer, KnowsAllNodes && !peer.Peering.Removed),
            default(PeerGreeting)
        );
        try
        {
            reply = await PeerCalls.AskAsync(
                node.Certificate,
                peer.Contacts!.Nodes,
                (client, options) => client.ExchangeAsync(greeting, options),
                cancellationToken
            );
            if (PeerContactRules.IsValid(reply.Sender))
                await LearnAsync(peer, reply.Sender, reply.Sender.Ended || greeting.Sender.Ended, cancellationToken);
        }
        catch (RpcException problem)
        {
            new HordeReporter(node.Loggers).PeerUnreachable(peer.Group, problem.Status.Detail);
        }
        return reply;
    }
}
