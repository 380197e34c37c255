using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Crux.Hordes.Peers;
using Crux.Intent.Hordes;
using Crux.Machines.Registry;
using Crux.Machines.Trust;
using Crux.Node.Systems;
using Crux.Protos;
using Crux.Services.Hordes;
using Grpc.Core;

namespace Crux.Hordes.Hosting;

/// <summary>Resolves a horde's selectors: the horde itself, then the peers that it fails over to, then the flock's own group.</summary>
internal sealed class HordeLookup(NodeContext node, HordeMirror mirror, PeerOffers offers) : IHordeLookup
{
    /// <summary>Beyond this many names, the log names no further one that is answered from the flock's own group.</summary>
    private const int MaxLogged = 1_024;

    private readonly ConcurrentDictionary<(string Horde, string Api), bool> _logged = [];

    public async Task<FindReply> FindAsync(HordeQuery query, bool explain, CancellationToken cancellationToken)
    {
        if (query is { Horde.Length: > 0, Selector.Group.Length: > 0 })
            await mirror.LoadAsync(cancellationToken);
        var (peers, revision) = (PeersFor(query), node.Reeve.Current.Revision);
        var reply = await ChooseAsync(query, peers, explain, cancellationToken);
        // Clients ignore an answer with a lower revision, and the sources differ in theirs.
        reply.Revision = revision;
        return reply;
    }

    public async IAsyncEnumerable<FindReply> WatchAsync(
        HordeQuery query,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        for (FindReply? told = null; ; )
        {
            var followed = SelectorsOf(query);
            var sources = followed
                .Select(selector => Changes.Of(token => node.Reeve.WatchAsync(selector, token)))
                .Concat([mirror.WatchAsync, node.Rules.WatchAsync, offers.WatchAsync]);
            await foreach (
                var _ in Changes
                    .WatchAsync(sources, cancellationToken)
                    .TakeWhile(_ => followed.SequenceEqual(SelectorsOf(query)))
            )
            {
                var reply = await FindAsync(query, explain: false, cancellationToken);
                if (
                    told is null
                    || !told.Offers.Equals(reply.Offers)
                    || (told.Steward, told.Note) != (reply.Steward, reply.Note)
                )
                    yield return told = reply;
            }
            // It differs only if the loop ended because the peers changed.
            if (followed.SequenceEqual(SelectorsOf(query)))
                yield break;
        }
    }

    public async Task<SignedStatement?> TrySignAbroadAsync(
        IdentityStatement statement,
        CancellationToken cancellationToken
    )
    {
        var peers = mirror
            .Book.Peers[statement.Group]
            .Where(peer => !statement.Destination.IsEmpty && !peer.IsInThisFlock && mirror.Current.IsActive(peer));
        var (peer, entry) = peers
            .SelectMany(it => offers.Of(it) ?? [], (it, offer) => (it, offer.Entry))
            .FirstOrDefault(it =>
                it.Entry.KeyHash == statement.Destination || it.Entry.NextKeyHash == statement.Destination
            );
        if (peer is null)
            return null;
        if (!MayCall(statement.Service, peer, entry))
            throw new RpcException(new(StatusCode.PermissionDenied, Denial(statement.Service, peer)));
        var request = new SignRequest
        {
            Greeting = PeerDriver.GreetingFor(node, mirror.Book, peer, withNodes: false),
            Api = entry.Api,
            Statement = statement,
        };
        var host = peer.Contacts!.Nodes.Where(it => it.Id == Convert.ToHexStringLower(entry.NodeId.Span));
        return await PeerCalls.AskAsync(
            node.Certificate,
            host,
            (client, options) => client.SignAsync(request, options),
            cancellationToken
        );
    }

    public async Task DemandRuleAsync(IdentityStatement statement, CancellationToken cancellationToken)
    {
        // A key without a destination calls nobody.
        if (!KeyHash.TryRead(statement.Destination.Span, out var destination))
            return;
        var known = await node.Reeve.ListKnownAsync(cancellationToken);
        var instances = known
            .Where(entry => entry.KeyHash == destination || entry.NextKeyHash == destination)
            .Select(entry => entry.Instance.ToString())
            .ToList();
        var rules = node.Rules.Current;
        if (instances.Count == 0)
            throw new RpcException(
                new(StatusCode.Unavailable, "This node knows no service with that key. Look the service up again.")
            );

        // A horde's service refuses outside callers itself.
        var caller = new TrustParty(statement.Group, statement.Service);
        var targets = instances
            .Where(name => HordeNames.HordeOf(name).Length == 0)
            .Select(name => new TrustParty(node.Facts.Group, name))
            .ToList();
        if (
            targets is [var first, ..]
            && (rules.IsBlind || !targets.Exists(target => HordeRules.MayCallOwnGroup(rules.Set, caller, target)))
        )
            throw new RpcException(new(StatusCode.PermissionDenied, HordeRules.DescribeMissingRule(caller, first)));
    }

    private static string Denial(string caller, Peer peer) =>
        $"the trust rules don't let {peer.Horde}/{caller} call this service of {peer.Group}";

    private List<Peer> PeersFor(HordeQuery query) =>
        [
            .. mirror
                .Book.Peers[query.Horde]
                .Where(peer =>
                    (
                        query.Selector.Group.Length > 0
                            ? peer.Peering.Name == query.Selector.Group
                            : peer.Peering.Failover.Contains(query.Selector.Api)
                    ) && mirror.Current.IsActive(peer)
                ),
        ];

    private List<Selector> SelectorsOf(HordeQuery query) =>
        [
            .. query.Candidates,
            .. PeersFor(query).Where(peer => peer.IsInThisFlock).Select(peer => query.In(peer.Group)),
        ];

    private async Task<FindReply> ChooseAsync(
        HordeQuery query,
        List<Peer> peers,
        bool explain,
        CancellationToken cancellationToken
    )
    {
        if (query.Selector.Group.Length > 0 && peers is [var named])
            return await AskAsync(query, named, cancellationToken);
        foreach (
            var peer in peers.Count > 0
            && (await node.Reeve.FindAsync(query.Candidates[0], cancellationToken)).Ranked.Offered.IsEmpty
                ? peers.OrderBy(offers.IsAway).ToList()
                : []
        )
        {
            if (await AskAsync(query, peer, cancellationToken) is { Offers.Count: > 0 } reply)
                return reply;
        }
        return NoteFallback(query, HordeQuery.ReplyOf(await query.FindAsync(node.Reeve, cancellationToken), explain));
    }

    private FindReply NoteFallback(HordeQuery query, FindReply reply)
    {
        if (
            query.Candidates is not [_, var own]
            || reply.Offers is not [var first, ..]
            || first.Entry.Group == query.Horde
        )
            return reply;
        if (_logged.Count < MaxLogged && _logged.TryAdd((query.Horde, own.Api), true))
            new HordeReporter(node.Loggers).FellBack(query.Horde, own.Api, query.Flock);
        if (reply.Note.Length == 0)
            reply.Note = $"the horde '{query.Horde}' has no {own.Api}, so these are the flock's own";
        return reply;
    }

    private async Task<FindReply> AskAsync(HordeQuery query, Peer peer, CancellationToken cancellationToken)
    {
        var (api, version, name) = (query.Selector.Api, query.Selector.Version, peer.Peering.Name);
        if (peer.IsInThisFlock && mirror.Current.OtherSideOf(peer)?.Peering.Exports.Contains(api) == true)
            return HordeQuery.ReplyOf(
                await node.Reeve.FindAsync(query.In(peer.Group), cancellationToken),
                explain: false
            );
        var known = peer.IsInThisFlock ? [] : await offers.GetAsync(peer, cancellationToken);
        var isAllowed = (known ?? [])
            .Where(offer => offer.Entry.Api == api && (version is null || offer.Entry.Instance == query.Selector.Name))
            .ToLookup(offer => query.Caller.Length == 0 || MayCall(query.Caller, peer, offer.Entry));
        return new FindReply
        {
            Offers = { isAllowed[true] },
            Steward = known is null ? StewardState.Absent : StewardState.Ready,
            Note =
                known is null ? $"the peer '{name}' has not answered; see 'crux horde peer list'"
                : isAllowed.Contains(false) ? Denial(query.Caller, peer)
                : isAllowed.Count == 0 ? $"the peer '{name}' exports no instance of it"
                : "",
        };
    }

    private bool MayCall(string caller, Peer peer, Entry entry) =>
        node.Rules.Current is { IsBlind: false } rules
        && HordeRules.MayCallOut(rules.Set, new(peer.Horde, caller), new(peer.Group, entry.Instance));
}
