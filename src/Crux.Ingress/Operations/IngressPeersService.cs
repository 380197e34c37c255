using Crux.Ingress.Tables;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Picket.Proxy;
using Crux.Placement.Proctor;
using Crux.Plumbing;
using Crux.Store;
using Google.Protobuf;
using Grpc.Core;

namespace Crux.Ingress.Operations;

/// <summary>What other nodes ask the leader and the ingress nodes.</summary>
internal sealed class IngressPeersService(
    NodeContext node,
    IGroupInfo info,
    GatewayDriver gateway,
    ProctorSystem proctor,
    NodeOverview overview
) : IngressPeers.IngressPeersBase
{
    public override async Task<IngressMembers> ListNodes(IngressRequest request, ServerCallContext context)
    {
        var snapshot = (await proctor.GetDriverAsync(context.CancellationToken)).Deans.Snapshot;
        var catalog = snapshot.Situation.Catalog;
        var statement = catalog.Intent.IngressList?.Ingress;
        if (statement is not null && snapshot.Situation.Restraint == Scheduling.Holds.Restraint.Starting)
            throw CallFault.Refused("The scheduler is still waiting for the nodes. Try again in a moment.");
        var routed = catalog.Effective.FirstOrDefault(service =>
            service.Statement.Program.Routes.Count > 0
            && NodeOverview.Matches(service.Name, request.Horde, request.Service)
        );
        return new IngressMembers
        {
            On = statement?.On.Text ?? "",
            Nodes =
            {
                snapshot
                    .Table.Nodes.Where(it => statement?.Includes(it) == true)
                    .Select(it => ByteString.CopyFrom(it.Id.ToArray())),
            },
            Routed = routed?.Name ?? "",
            Lost = { statement is null ? [] : await ListLostAsync(catalog.Intent, context.CancellationToken) },
        };
    }

    public override Task<IngressOverview> GetState(IngressRequest request, ServerCallContext context) =>
        Task.FromResult(overview.Describe(request));

    public override Task<AccessReply> ReadAccessLog(AccessRequest request, ServerCallContext context)
    {
        var name = node.View.Current.Find(node.Facts.Id)?.Name ?? node.Facts.Name;
        var now = node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();
        return Task.FromResult(AccessLogReader.Read(gateway.Folder, name, request, now));
    }

    private async Task<List<IngressNode>> ListLostAsync(IntentSnapshot intent, CancellationToken cancellationToken)
    {
        var missing = intent.Nodes.Where(it => node.View.Current.Find(it.Key) is null).ToList();
        if (missing.Count == 0)
            return [];
        var served = IngressRecords.Of((await info.ListAsync(IngressKeys.Nodes, cancellationToken)).Entries).Nodes;
        List<IngressNode> lost = [];
        foreach (var (id, expected) in missing)
        {
            if (served.GetValueOrDefault(id.ToString()) is { } record)
                lost.Add(
                    new()
                    {
                        Name = expected.Name,
                        Address = record.Address,
                        HttpPort = record.HttpPort,
                        HttpsPort = record.HttpsPort,
                        State = "lost",
                    }
                );
        }
        return lost;
    }
}
