using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Machines.Flock.Authority;
using Crux.Node.Systems;
using Crux.Placement.Commands;
using Crux.Placement.Dean;
using Crux.Placement.History;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Services.Hordes;
using Crux.Services.Operator;
using Crux.Store;
using Crux.Store.Manifests;
using Grpc.Core;

namespace Crux.Placement.Operations;

/// <summary>What <c>crux</c> calls on any node.</summary>
internal sealed class PlacementsService(
    NodeContext node,
    IGroupInfo info,
    NodeLogs ownLogs,
    ManifestSystem manifests,
    ProctorQueries queries,
    IntentReader reader,
    LogConnections logConnections
) : Placements.PlacementsBase
{
    private readonly IntentWriter _intent = new(node, info, queries, reader);
    private readonly ListWriter _lists = new(node, info, manifests, queries, reader);
    private readonly MoveWriter _moves = new(node, info, queries, reader);

    public override async Task<IntentReply> Apply(ApplyRequest request, ServerCallContext context)
    {
        var reply = await _lists.ApplyAsync(request, context.CancellationToken);
        // A horde's scope and a signed action record the call themselves.
        var isRecorded =
            CallerHorde.Of(context).Length > 0 || context.RequestHeaders.Get(AuditTrail.ActionHeader) is not null;
        if (reply.Changed && !isRecorded && (request.RollbackTo > 0 || request.Only.Count > 0))
            reply.Warnings.AddRange(await ApplyAudit.RecordAsync(new HordeAuditStore(node, info), request));
        return reply;
    }

    public override async Task GetHistory(
        NameRequest request,
        IServerStreamWriter<RevisionState> responseStream,
        ServerCallContext context
    )
    {
        var intent = await reader.ReadAsync(context.CancellationToken);
        var history = new HistoryHandler(node, new RevisionStore(info), queries);
        foreach (var revision in await history.ReadAsync(intent, request.Name, context.CancellationToken))
            await responseStream.WriteAsync(revision, context.CancellationToken);
    }

    public override Task<IntentReply> Update(ApplyRequest request, ServerCallContext context) =>
        _intent.UpdateAsync(request.Document.ToByteArray(), context.CancellationToken);

    public override Task<IntentReply> ControlRollout(ControlRequest request, ServerCallContext context) =>
        _intent.ControlAsync(request, context.CancellationToken);

    public override Task<IntentReply> GetRevision(NameRequest request, ServerCallContext context) =>
        _intent.GetRevisionAsync(request.Name, context.CancellationToken);

    public override Task<IntentReply> Force(StateRequest request, ServerCallContext context) =>
        _intent.ForceAsync(request, context.CancellationToken);

    public override Task<IntentReply> Delete(NameRequest request, ServerCallContext context) =>
        _lists.DeleteAsync(request, context.CancellationToken);

    public override Task<IntentReply> Restart(NameRequest request, ServerCallContext context) =>
        _intent.RestartAsync(request.Name, request.Back, context.CancellationToken);

    public override Task<IntentReply> RunJob(NameRequest request, ServerCallContext context) =>
        _intent.RunJobAsync(request.Name, context.CancellationToken);

    public override Task<IntentReply> ReleaseVolume(NameRequest request, ServerCallContext context) =>
        _intent.ReleaseVolumeAsync(request.Name, context.CancellationToken);

    public override Task<IntentReply> Drain(DrainRequest request, ServerCallContext context) =>
        _intent.DrainAsync(request, context.CancellationToken);

    public override async Task<IntentReply> DrainWithVolumes(DrainRequest request, ServerCallContext context)
    {
        await _moves.DemandProctorAsync(context.CancellationToken);
        var reply = await _intent.DrainAsync(new(request) { Undo = false }, context.CancellationToken);
        // They only say that the volumes stay.
        reply.Warnings.Clear();
        return await _moves.EmptyAsync(NodeId.Read(request.NodeId.Span), reply, context.CancellationToken);
    }

    public override Task<IntentReply> MoveVolume(MoveRequest request, ServerCallContext context) =>
        _moves.MoveAsync(request, context.CancellationToken);

    public override Task<IntentReply> PromoteVolume(PromoteRequest request, ServerCallContext context) =>
        // The check of that signature also writes the audit entry.
        context.RequestHeaders.Get(AuditTrail.ActionHeader)
            is null
            ? throw CallFault.Refused("A promotion must be signed with an operator's key. Use 'crux volume promote'.")
            : new PromotionWriter(node, info, queries, reader).PromoteAsync(request, context.CancellationToken);

    public override Task<IntentReply> Rebalance(RebalanceRequest request, ServerCallContext context) =>
        _intent.RebalanceAsync(context.CancellationToken);

    public override Task<IntentReply> AllowStop(AllowStopRequest request, ServerCallContext context) =>
        _intent.AllowStopAsync(request, context.CancellationToken);

    public override Task<IntentReply> ReleaseHold(ReleaseHoldRequest request, ServerCallContext context) =>
        _intent.ReleaseHoldAsync(request, context.CancellationToken);

    public override Task<IntentReply> ForgetNode(ForgetNodeRequest request, ServerCallContext context) =>
        _intent.ForgetNodeAsync(request, context.CancellationToken);

    public override Task<StopReply> CheckStops(StopQuery request, ServerCallContext context) =>
        queries.CheckStopsAsync(request, context.CancellationToken);

    public override Task<PreviewReply> Preview(PreviewRequest request, ServerCallContext context) =>
        queries.PreviewCurrentAsync(request, context.CancellationToken);

    public override async Task GetLists(
        GetListsRequest request,
        IServerStreamWriter<ListState> responseStream,
        ServerCallContext context
    )
    {
        var catalog = await reader.ReadCatalogAsync(context.CancellationToken);
        foreach (
            var list in catalog.Intent.Lists.Values.Where(list =>
                request.Name.Length == 0 ? ServiceNames.IsIn(request.Horde, list.Name) : list.Name == request.Name
            )
        )
        {
            var state = new ListState
            {
                Name = list.Name,
                Revision = list.Revision,
                Signer = list.Document?.Signed is { } document ? node.Operators.NameOf(document.Signer) : "",
                Instances =
                {
                    list.Services.Select(service => (catalog.Services[service.Name].Effective ?? service).Instance),
                },
                Reverted =
                {
                    list.Services.SelectMany(service => catalog.Services[service.Name].Record?.RevertedBuilds ?? []),
                },
                Source = request.Name.Length > 0 ? list.Body.Source : "",
                ServiceHashes =
                {
                    list.Table is null ? [] : list.Services.Select(service => service.Sources.List!.Hash),
                },
                Signers = { ListSigners.Of(list, catalog).Select(key => $"{key}") },
                LacksSignature = list.Services.Any(service => ListSigners.IsLacking(service.Name, catalog)),
                Hash = list.Document?.Hash ?? "",
                Document = Document.BytesOf(request.Name.Length > 0 ? list.Document : null),
                Problem = catalog.Signatures.CheckList(list) ?? "",
            };
            await responseStream.WriteAsync(state, context.CancellationToken);
        }
    }

    public override async Task GetState(
        StateRequest request,
        IServerStreamWriter<PlacementState> responseStream,
        ServerCallContext context
    )
    {
        await foreach (var part in queries.RelayStateAsync(request, context.CancellationToken))
            await responseStream.WriteAsync(part, context.CancellationToken);
    }

    public override async Task ReadLogs(
        LogRequest request,
        IServerStreamWriter<LogPart> responseStream,
        ServerCallContext context
    )
    {
        if (request.Service.Length == 0)
            throw CallFault.Refused("Name a service; 'crux ps' lists them.");
        request.ShowsSecrets = await MayRunCommandsAsync(request.Service, context);
        await foreach (
            var part in new FlockLogs(node, ownLogs, queries, logConnections, request).ReadAsync(
                context.CancellationToken
            )
        )
            await responseStream.WriteAsync(part, context.CancellationToken);
    }

    private async Task<bool> MayRunCommandsAsync(string service, ServerCallContext context)
    {
        if (CallerHorde.Find(context) is not { IsGuest: true, Key: { } key })
            return CallerRole.MayOperate(context);
        var roleOf = await node.Operators.RolesAboutAsync(service, context.CancellationToken);
        return roleOf(key) >= OperatorRole.Operate;
    }
}
