using Crux.Hordes.Peers;
using Crux.Intent.Hordes;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Services.Hordes;
using Crux.Services.Operator;
using Crux.Store;
using Grpc.Core;

namespace Crux.Hordes.Hosting;

/// <summary>Serves <c>crux horde</c>.</summary>
internal sealed class HordeDeskService(NodeContext node, IGroupInfo info, HordeMirror mirror) : HordeDesk.HordeDeskBase
{
    public static IEnumerable<string> WarningsOf(HordeAuthority hordes, string horde, GroupSnapshot view)
    {
        var map = hordes.Book.Map;
        var matching = view.Members.Where(member => map.Matches(horde, map.AttributesOf(member.Id))).ToList();
        if (hordes.FindProblem(horde) is { } problem)
            yield return $"Nothing is started or moved, because {problem}.";
        if (matching.Count == 0 && !view.IsPartial)
            yield return $"No node matches the set of the horde '{horde}'. Only attributes from 'crux node assign NODE KEY=VALUE' count, also for a node's name and rack.";
        else if (matching.Count > 0 && !matching.Exists(member => map.Contains(horde, member.Id)))
            yield return $"The horde '{horde}' has no node, because exclusive hordes have all that match its set.";
        foreach (var grant in hordes.Book.OperatorsOf(horde).Where(it => !hordes.Accepts(it)))
            yield return $"'{grant.Record.Grant.Name}' has no role in the horde '{horde}', because the operator who gave it was removed. See 'crux horde operator add'.";
    }

    public override async Task<HordeListing> Read(ReadHordesRequest request, ServerCallContext context)
    {
        var (horde, listing) = (CallerHorde.Of(context), new HordeListing());
        if (request.Full)
            await RefreshAsync(listing, context.CancellationToken);
        var (hordes, view) = (mirror.Current, node.View.Current);
        var book = hordes.Book;
        listing.Entries.AddRange(
            horde.Length == 0
                ? book.Entries.Where(_ => request.Full)
                : book.ByHorde[horde]
                    .Union(book.OperatorsOf(horde))
                    .Select(it => it.Entry)
                    .Concat(book.Peers[horde].Select(peer => peer.StoredContacts).OfType<HordeEntry>())
        );
        foreach (
            var name in !request.Full ? []
            : horde.Length > 0 ? [horde]
            : book.Hordes.Keys
        )
        {
            var nodes = view
                .Members.Where(member => book.Map.Contains(name, member.Id))
                .Select(member => member.Name)
                .ToList();
            listing.Hordes.Add(
                new HordeState
                {
                    Name = name,
                    NodeCount = nodes.Count,
                    Nodes = { horde.Length > 0 ? nodes : [] },
                }
            );
            listing.Warnings.AddRange(WarningsOf(hordes, name, view));
        }
        return listing;
    }

    public override Task<HordeOutcome> Change(HordeChange request, ServerCallContext context) =>
        new HordeWriter(node, info, mirror, new Invitations(node, info, mirror)).ChangeAsync(
            request,
            context.CancellationToken
        );

    public override async Task<PeerStates> ListPeers(ListPeersRequest request, ServerCallContext context) =>
        new()
        {
            Peers =
            {
                await Task.WhenAll(
                    mirror
                        .Book.Peers[CallerHorde.Of(context)]
                        .Where(peer => !peer.Peering.Removed)
                        .Select(peer => new PeerDriver(node, info, mirror).ProbeAsync(peer, context.CancellationToken))
                ),
            },
        };

    public override async Task ListAudit(
        HordeAuditRequest request,
        IServerStreamWriter<HordeAction> responseStream,
        ServerCallContext context
    )
    {
        if ((await node.Orders.LookAsync(context.CancellationToken)).Sealing.Uuid == 0)
            return;
        var key = CallerHorde.Find(context)?.Key;
        foreach (
            var action in await new HordeAuditStore(node, info).ListAsync(
                CallerHorde.Of(context),
                context.CancellationToken
            )
        )
        {
            var mayDeploy = key is { } id && mirror.Current.RightsOf(id, action.Horde).HasFlag(HordeRights.Deploy);
            if (!mayDeploy && !CallerRole.MayOperate(context))
                action.What = CommandFormat.HideArguments(action.What);
            await responseStream.WriteAsync(action, context.CancellationToken);
        }
    }

    public override async Task<AccessReply> GetAccess(AccessRequest request, ServerCallContext context)
    {
        var horde = CallerHorde.Of(context);
        var roles = await node.Operators.RolesAboutAsync(HordeNames.Qualify(horde, "any"), context.CancellationToken);
        var isDeployer = CallerHorde.Find(context)?.Key is { } remote && roles(remote) >= OperatorRole.Operate;
        var reply = new AccessReply { CallerMayChange = isDeployer || CallerRole.MayOperate(context) };
        if (request.Key.IsEmpty)
            return reply;
        var key = OperatorRoster.KeyOf(request.Key.Span);
        var (inFlock, inHorde) = (
            node.Operators.RoleOf(key),
            horde.Length > 0 ? mirror.Current.RightsOf(key, horde) : HordeRights.None
        );
        reply.Role =
            inFlock < OperatorRole.Operate && inHorde != HordeRights.None
                ? HordeFormat.Roles.Last(role => inHorde.HasFlag(role.Value)).Key
            : inFlock != OperatorRole.None ? inFlock.ToString().ToLowerInvariant()
            : "";
        reply.Operator = reply.Role.Length > 0 ? node.Operators.NameOf(key) : "";
        reply.KeyMayChange = roles(key) >= OperatorRole.Operate;
        return reply;
    }

    private async Task RefreshAsync(HordeListing listing, CancellationToken cancellationToken)
    {
        if (node.View.Current.IsPartial)
            await node.Orders.MeetEverybodyAsync(cancellationToken);
        try
        {
            await mirror.SyncAsync(cancellationToken, isBrief: mirror.Loaded.IsCompleted);
        }
        catch (GroupInfoException) when (mirror.Loaded.IsCompleted)
        {
            listing.Warnings.Add("The store does not answer, so this is the node's last copy. See 'crux info status'.");
        }
    }
}
