using Crux.Documents;
using Crux.Gateway;
using Crux.Intent;
using Crux.Intent.Hordes;
using Crux.Intent.Lists;
using Crux.Placement;
using Crux.Placement.Commands;
using Crux.Placement.Operations;
using Crux.Protos.Apps;
using Crux.Scheduling;

namespace Crux.Hordes.Scopes;

/// <summary>The scopes of lists and instances.</summary>
public static class PlacementScopes
{
    /// <summary>Limits a question about instances to the horde.</summary>
    public static void Limit(StateRequest request, HordeCall call) =>
        (request.Horde, request.Service, request.List) = (
            call.Horde,
            call.QualifyFilter(request.Service),
            call.QualifyFilter(request.List)
        );

    /// <summary>The same for the answer, in case the leader's fulcrum knows no hordes.</summary>
    public static void Limit(PlacementState state, HordeCall call)
    {
        HordeCall.Keep(state.Services, it => call.Owns(it.Name));
        HordeCall.Keep(state.Instances, it => call.Owns(it.Name));
        HordeCall.Keep(state.ServiceTallies, it => call.Owns(it.Name));
        HordeCall.Keep(state.Volumes, it => call.Owns(it.Id));
        HordeCall.Keep(state.Drains, it => call.Mirror.Book.Map.Contains(call.Horde, NodeId.Read(it.NodeId.Span)));
        HordeCall.Keep(state.Absent, it => call.Mirror.Book.Map.Contains(call.Horde, NodeId.Read(it.NodeId.Span)));
        // The reason names nodes of the whole flock.
        if (call.IsGuest)
            state.Hold?.Reason = "An operator of the flock can see why with 'crux hold'.";
        foreach (var volume in state.Volumes)
        {
            volume.Id = HordeNames.LocalOf(volume.Id);
            volume.List = HordeNames.LocalOf(volume.List);
            volume.Group = HordeNames.LocalOf(volume.Group);
            for (var place = 0; place < volume.Users.Count; place++)
                volume.Users[place] = HordeNames.LocalOf(volume.Users[place]);
        }
        call.Localize(state);
    }

    internal static void AddTo(ScopeTable table)
    {
        var service = Placements.Descriptor;
        table.Add<NameRequest, IntentReply>(service, "GetRevision", HordeRights.View, (request, call) =>
            request.Name = call.Qualify(request.Name)
        );
        table.Add<NameRequest, RevisionState>(service, "GetHistory", HordeRights.View, (request, call) =>
            request.Name = call.Qualify(request.Name)
        );
        table.Add<GetListsRequest, ListState>(
            service,
            "GetLists",
            HordeRights.View,
            (request, call) => (request.Horde, request.Name) = (call.Horde, call.QualifyFilter(request.Name)),
            (reply, call) => call.Localize(reply)
        );
        table.Add<StateRequest, PlacementState>(service, "GetState", HordeRights.View, Limit, Limit);
        table.Add<LogRequest, LogPart>(service, "ReadLogs", HordeRights.View, (request, call) =>
            request.Service = call.Qualify(request.Service)
        );
        table.Add<PreviewRequest, PreviewReply>(
            service,
            "Preview",
            HordeRights.View,
            (request, call) =>
                call.Demand(
                    (request.Horde = call.Horde) == (request.List?.Horde ?? call.Horde) && request.Revert.Length == 0
                ),
            (reply, call) =>
            {
                HordeCall.Keep(reply.Services, it => call.Owns(it.Name));
                call.Localize(reply);
            }
        );
        table.Add<StopQuery, StopReply>(service, "CheckStops", HordeRights.Deploy, DemandOwnManifest, (reply, call) =>
            call.Localize(reply)
        );
        table.Add<EnvoyAnswer, EnvoyEvent>(Envoys.Descriptor, "Attend", HordeRights.None, reply: (reply, call) =>
            call.Localize(reply)
        );
        AddChanges(table);

        // The instance's node checks the signature and records the command.
        table.Add<CommandRequest, CommandReply>(CommandDesk.Descriptor, "Run", HordeRights.Deploy, (request, call) =>
            call.Demand(
                CommandFormat.Read(request.Document.Memory) is not { HasInput: false } command
                    || call.Owns(CommandFormat.TargetOf(command))
            )
        );
        table.Add<OneOffQuery, OneOffPlace>(CommandDesk.Descriptor, "PlaceOneOff", HordeRights.Deploy, (query, call) =>
            query.Service = call.Qualify(query.Service)
        );
        table.Add<ConnectionPart, ConnectionPart>(ProxyDesk.Descriptor, "Connect", HordeRights.Deploy, (part, call) =>
        {
            if (!Selector.TryParse(part.Name, out var selector, out _))
                return;
            call.Demand(selector.Group.Length == 0 || selector.Group == call.Horde);
            (part.Name, call.Audit, call.Trail) = (
                $"crux://{call.Horde}/{selector.Name}",
                call.Audit ?? $"connect {selector.Name}",
                AuditTrail.Connections
            );
        });
    }

    private static void DemandOwnManifest(StopQuery query, HordeCall call) =>
        call.Demand(
            query.Equals(new StopQuery { Manifest = query.Manifest })
                && Document.Of(query.Manifest)?.Manifest is { } manifest
                && call.Owns(manifest.App)
        );

    private static void AddChanges(ScopeTable table)
    {
        Add<ApplyRequest>("Apply", (request, call) =>
        {
            var list = call.ReadSigned(request.Document, ListBody.Parser, body => body.Horde);
            call.DemandFiles(HordeFiles.Of(list));
            foreach (var change in request.Manifests)
                call.ReadSigned(change.Document, ManifestBody.Parser, body => HordeNames.HordeOf(body.App));
            call.Audit = ApplyAudit.Describe(request, list.Name);
        });
        Add<ApplyRequest>("Update", (request, call) =>
        {
            var artifact = call.ReadSigned(request.Document, UpdateBody.Parser, body => body.Horde).Artifact;
            call.DemandFiles(HordeFiles.Of(artifact));
            call.Audit = $"update to {artifact?.Instance}";
        });
        Add<AllowStopRequest>("AllowStop", (request, call) =>
        {
            call.Audit = $"allow stop {string.Join(", ", request.Services)}";
            for (var i = 0; i < request.Services.Count; i++)
                request.Services[i] = call.Qualify(request.Services[i]);
        });
        Add<ControlRequest>("ControlRollout", (request, call) =>
            (call.Audit, request.Service) = (
                $"update {request.Action} {request.Service}",
                call.Qualify(request.Service)
            )
        );
        Add<StateRequest>("Force", (request, call) =>
            (call.Audit, request.Service, request.List) = (
                $"force {request.Service}{request.List}",
                call.Qualify(request.Service),
                call.Qualify(request.List)
            )
        );
        Add<MoveRequest>("MoveVolume", (request, call) =>
        {
            call.Audit =
                $"volume move {request.Volume}{(request.Cancel ? " --cancel" : request.To.Length > 0 ? $" --to {request.To}" : "")}";
            request.Volume = call.Qualify(request.Volume);
        });
        Add<PromoteRequest>("PromoteVolume", (request, call) =>
        {
            call.Audit = $"volume promote {request.Volume} --node {request.Node} --force";
            request.Volume = call.Qualify(request.Volume);
        });
        foreach (
            var (method, verb) in new[]
            {
                ("Delete", "delete"),
                ("Restart", "restart"),
                ("RunJob", "job run"),
                ("ReleaseVolume", "release volume"),
            }
        )
            Add<NameRequest>(method, (request, call) =>
                (call.Audit, request.Name) = ($"{verb} {request.Name}", call.Qualify(request.Name))
            );

        void Add<T>(string method, Action<T, HordeCall> request) =>
            table.Add<T, IntentReply>(
                Placements.Descriptor,
                method,
                HordeRights.Deploy,
                request,
                Conclude,
                typeof(T) == typeof(ApplyRequest) ? table.Files.ReadAsync : null
            );
    }

    private static void Conclude(IntentReply reply, HordeCall call)
    {
        call.Audit = reply.Changed ? call.Audit : null;
        call.Localize(reply);
    }
}
