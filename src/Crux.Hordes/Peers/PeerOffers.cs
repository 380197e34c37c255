using System.Collections.Concurrent;
using Crux.Intent.Hordes;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Protos;
using Crux.Services;
using Grpc.Core;

namespace Crux.Hordes.Peers;

/// <summary>What the peers in other flocks export. A peer is followed from the first look-up on, and its last offers stay while it is away.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class PeerOffers(NodeContext node, HordeMirror mirror)
{
    /// <summary>Failed attempts in a row after which a peer counts as away. One of its nodes may be down while the others serve.</summary>
    private const int MaxFailures = 3;

    private static readonly TimeSpan FirstAnswerLimit = TimeSpan.FromSeconds(2),
        RetryPause = TimeSpan.FromSeconds(1);

    private readonly ConcurrentDictionary<(string Horde, string Id), Feed> _feeds = [];
    private readonly Wakeup _added = new(node.Clock.Time);
    private readonly Latest<object> _changes = new(new());

    public IAsyncEnumerable<object> WatchAsync(CancellationToken cancellationToken) =>
        _changes.WatchAsync(cancellationToken);

    /// <summary>Null until the peer has answered. Nobody may change them.</summary>
    public IReadOnlyList<Offer>? Of(Peer peer) => _feeds.GetValueOrDefault((peer.Horde, peer.Peering.Id))?.Offers;

    /// <summary>The same, but the first question waits a little.</summary>
    public async Task<IReadOnlyList<Offer>?> GetAsync(Peer peer, CancellationToken cancellationToken)
    {
        var feed = _feeds.GetOrAdd((peer.Horde, peer.Peering.Id), _ => new Feed(
            Task.Delay(FirstAnswerLimit, node.Clock.Time, CancellationToken.None)
        ));
        if (feed.Following is null)
            _added.Set();
        await Task.WhenAny(feed.Answered.Task, feed.Overdue).WaitAsync(cancellationToken);
        return feed.Offers;
    }

    /// <summary>Whether its offers may be out of date.</summary>
    public bool IsAway(Peer peer) => _feeds.GetValueOrDefault((peer.Horde, peer.Peering.Id))?.Failures >= MaxFailures;

    public async Task RunAsync(CancellationToken stopping)
    {
        for (; ; await _added.WaitAsync(Timeout.InfiniteTimeSpan, stopping))
        {
            foreach (var (key, feed) in _feeds)
                feed.Following ??= FollowAsync(key, feed, stopping);
        }
    }

    private async Task FollowAsync((string Horde, string Id) key, Feed feed, CancellationToken stopping)
    {
        Peer? Find() =>
            mirror
                .Book.Peers[key.Horde]
                .FirstOrDefault(peer =>
                    peer.Peering.Id == key.Id && !peer.IsInThisFlock && mirror.Current.IsActive(peer)
                );
        for (; Find() is { } peer; await Task.Delay(RetryPause, node.Clock.Time, stopping))
        {
            var source = peer.Contacts!.Nodes.Shuffle().First();
            try
            {
                await Loops.UntilFirstEndsAsync(
                    stopping,
                    token => ReadAsync(peer, source, feed, token),
                    token =>
                        mirror
                            .WatchAsync(token)
                            .AnyAsync(_ => Find()?.Contacts!.Nodes.Contains(source) != true, token)
                            .AsTask()
                );
            }
            catch (Exception problem) when (CallFault.IsOfNetwork(problem))
            {
                new HordeReporter(node.Loggers).PeerUnreachable(peer.Group, problem.Message);
                if (++feed.Failures == MaxFailures)
                    Announce();
            }
        }
        _feeds.TryRemove(key, out _);
    }

    private async Task ReadAsync(Peer peer, PeerNode source, Feed feed, CancellationToken cancellationToken)
    {
        using var channel = PeerCalls.Open(node.Certificate, source);
        using var call = new Federation.FederationClient(channel).Watch(
            PeerDriver.GreetingFor(node, mirror.Book, peer, withNodes: false),
            cancellationToken: cancellationToken
        );
        await foreach (var reply in call.ResponseStream.ReadAllAsync(cancellationToken))
        {
            var offers = reply
                .Offers.Where(offer =>
                    InstanceName.TryParse(offer.Entry?.Instance, out var name, out _) && name.Api == offer.Entry!.Api
                )
                .ToList();
            offers.ForEach(offer =>
                (offer.Foreign, offer.Proximity, offer.Entry.Group, offer.Reason) = (
                    true,
                    Proximity.Elsewhere,
                    peer.Peering.Name,
                    $"exported by the peer '{peer.Peering.Name}'"
                )
            );
            (feed.Offers, feed.Failures) = (offers, 0);
            feed.Answered.TrySetResult();
            Announce();
        }
    }

    private void Announce()
    {
        lock (_changes)
            _changes.Publish(new());
    }

    private sealed class Feed(Task overdue)
    {
        public Task Overdue => overdue;

        public TaskCompletionSource Answered { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task? Following { get; set; }

        public int Failures { get; set; }

        public IReadOnlyList<Offer>? Offers { get; set; }
    }
}
