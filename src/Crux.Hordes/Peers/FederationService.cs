using Crux.Documents;
using Crux.Intent.Hordes;
using Crux.Node.Systems;
using Crux.Protos;
using Crux.Services;
using Crux.Services.Hordes;
using Crux.Services.Reeve;
using Crux.Store;
using Grpc.Core;

namespace Crux.Hordes.Peers;

/// <summary>All that another flock can ask of this node. Each method checks the caller's key itself.</summary>
internal sealed class FederationService(NodeContext node, IGroupInfo info, HordeMirror mirror, StatementSigner signer)
    : Federation.FederationBase
{
    public static bool Has(string path) => path.StartsWith("/crux.hordes.v1.Federation/", StringComparison.Ordinal);

    public override Task<PeerContacts> Redeem(PeerGreeting request, ServerCallContext context) =>
        PeerContactRules.IsValid(request.Sender)
        && request.Sender.Nodes.Count > 0
        && request.Sender.Id == KeyOf(context)
            ? new Invitations(node, info, mirror).RedeemAsync(request, context.CancellationToken)
            : throw Denied("This needs an invitation.");

    public override async Task<PeerGreeting> Exchange(PeerGreeting request, ServerCallContext context)
    {
        var (peer, driver) = (Identify(request, context), new PeerDriver(node, info, mirror));
        var isActive = mirror.Current.IsActive(peer);
        if (isActive || request.Sender.Ended)
            await driver.LearnAsync(peer, request.Sender, request.Sender.Ended, context.CancellationToken);
        var reply = PeerDriver.GreetingFor(node, mirror.Book, peer, isActive && driver.KnowsAllNodes);
        reply.Exports.AddRange(isActive ? peer.Peering.Exports : []);
        return reply;
    }

    // It ends when the exports change, or when this node's registry falls behind. The caller then asks again.
    public override async Task Watch(
        PeerGreeting request,
        IServerStreamWriter<ExportedOffers> responseStream,
        ServerCallContext context
    )
    {
        var (exports, told) = (ExportsOf(Identify(request, context)), default(ExportedOffers));
        var sources = exports
            .Select(selector => Changes.Of(token => node.Reeve.WatchAsync(selector, token)))
            .Append(mirror.WatchAsync);
        try
        {
            await foreach (
                var _ in Changes
                    .WatchAsync(sources, context.CancellationToken)
                    .TakeWhile(_ => exports.SequenceEqual(ExportsOf(Identify(request, context))))
            )
            {
                var answers = await Task.WhenAll(
                    exports.Select(selector => FindAsync(selector, context.CancellationToken))
                );
                if (Array.Exists(answers, answer => answer.Steward != StewardState.Ready))
                    return;
                // A program without the library has no key, and so no way to check a caller.
                var reply = new ExportedOffers
                {
                    Offers =
                    {
                        answers
                            .SelectMany(answer => answer.Offers)
                            .Where(offer => offer.Entry.KeyHash.Any(part => part != 0)),
                    },
                };
                foreach (var offer in reply.Offers)
                    offer.Entry.Artifact = "";
                if (!reply.Equals(told))
                    await responseStream.WriteAsync(told = reply, context.CancellationToken);
            }
        }
        catch (Exception ended) when (ended is OperationCanceledException or IOException or InvalidOperationException)
        {
            // The caller has gone, or reeve follows too much already.
        }
    }

    // The service then sees a statement of its own node, so it needs to know no node of the other flock.
    public override async Task<SignedStatement> Sign(SignRequest request, ServerCallContext context)
    {
        var peer = Identify(request.Greeting, context);
        if (
            request.Statement is not { Destination.IsEmpty: false } asked
            || !NameRules.Holds(asked.Service)
            || asked.Service.StartsWith(ILocalNames.ReservedPrefix, StringComparison.Ordinal)
            || !P256Keys.IsPublicKey(asked.PublicKey.Span)
            || ExportsOf(peer).Find(selector => selector.Api == HordeNames.Qualify(peer.Horde, request.Api))
                is not { } exported
            || !(await FindAsync(exported, context.CancellationToken)).Offers.Any(offer =>
                offer.Proximity == Proximity.SameNode
                && (offer.Entry.KeyHash == asked.Destination || offer.Entry.NextKeyHash == asked.Destination)
            )
        )
        {
            throw Denied("The peer does not export this instance.");
        }
        return signer.Sign(
            new IdentityStatement
            {
                Group = peer.Group,
                Service = asked.Service,
                PublicKey = asked.PublicKey,
                Destination = asked.Destination,
                Generation = asked.Generation,
                Acknowledged = node.Rules.Current.Set.Revision,
                IssuedUnixMs = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds(),
            }
        );
    }

    private static string? KeyOf(ServerCallContext context) => CallerHorde.Find(context)?.Key?.ToString();

    private static RpcException Denied(string message) => new(new(StatusCode.PermissionDenied, message));

    private Peer Identify(PeerGreeting? greeting, ServerCallContext context) =>
        (
            PeerContactRules.IsValid(greeting?.Sender) && KeyOf(context) is { } key && key != greeting.Sender.Id
                ? mirror.Book.PeersByKey[key]
                : []
        ).FirstOrDefault(peer =>
            peer.Horde == greeting!.Horde
            && peer.Peering.Id == greeting.Sender.Id
            && mirror.Current.Accepts(peer.Document)
        ) ?? throw Denied("The caller is no node of a peer of this horde.");

    private List<Selector> ExportsOf(Peer peer) =>
        mirror.Current.IsActive(peer)
            ?
            [
                .. peer.Peering.Exports.Select(api =>
                    new HordeQuery(node.Facts.Group, peer.Horde, Selector.Parse(api)).In(peer.Horde)
                ),
            ]
            : [];

    private async Task<FindReply> FindAsync(Selector selector, CancellationToken cancellationToken) =>
        HordeQuery.ReplyOf(await node.Reeve.FindAsync(selector, cancellationToken), explain: false);
}
