using Crux.Documents;
using Crux.Intent.Hordes;
using Crux.Intent.Muster;
using Crux.Pastiche;
using Crux.Placement.Muster;
using Crux.Store.Wire;

namespace Crux.Hordes.Scopes;

/// <summary>The scopes of muster, files and manifests.</summary>
internal static class DataScopes
{
    private static readonly string[] ManifestPrefixes = [ManifestKeys.Current, ManifestKeys.History];

    public static void AddTo(ScopeTable table)
    {
        var muster = MusterDesk.Descriptor;
        table.Add<ListMusterRequest, ListMusterReply>(muster, "List", HordeRights.All, (request, call) =>
            request.Horde = call.Horde
        );
        table.Add<PublishRequest, PublishReply>(
            muster,
            "Publish",
            HordeRights.Publish,
            LimitPublication,
            prepare: table.Files.ReadAsync
        );
        // These three take the horde from the call themselves.
        table.Add<RemoveRecordRequest, RemovedRecords>(muster, "Remove", HordeRights.Deploy, (request, call) =>
            call.Audit = $"muster rm {request.Instance}"
        );
        table.Add<RetentionRule, RemovedRecords>(muster, "SetRetention", HordeRights.Deploy, (request, call) =>
            call.Audit = $"muster keep {request}"
        );
        table.Add<ListRetentionRequest, RetentionRules>(muster, "ListRetention", HordeRights.View);

        table.Add<PutRequest, PutReply>(FileDesk.Descriptor, "Put", HordeRights.Publish, LimitUpload, (reply, call) =>
        {
            // Holders are named only once the content has matched its checksum.
            if (call.IsGuest && reply.Holders.Count > 0)
                table.Files.NoteUpload(call.Horde, call.Files.Single());
        });
        table.Add<FileRequest, FileChunk>(
            FileDesk.Descriptor,
            "Get",
            HordeRights.View,
            (request, call) => call.DemandFiles([request.Checksum]),
            prepare: table.Files.ReadAsync
        );
        table.Add<ListFilesRequest, FileListing>(
            FileDesk.Descriptor,
            "List",
            HordeRights.View,
            reply: (reply, call) =>
                HordeCall.Keep(reply.Files, file => !call.IsGuest || call.Files.Contains(file.Checksum)),
            prepare: table.Files.ReadAsync
        );

        table.Add<KeyRequest, Reply>(Info.Descriptor, "Get", HordeRights.View, LimitKey);
        table.Add<KeyRequest, Reply>(Info.Descriptor, "List", HordeRights.View, LimitKey);
        table.Add<LayerRequest, LayerReply>(
            ManifestAdmin.Descriptor,
            "Explain",
            HordeRights.View,
            (request, call) => request.App = call.Qualify(request.App),
            (reply, call) => call.Localize(reply)
        );
        // The leader checks the signer's role in the horde of each application.
        table.Add<SignedCandidates, SecretMatches>(ManifestAdmin.Descriptor, "Compare", HordeRights.Deploy);
        table.Add<ManifestName, ManifestOutcome>(
            ManifestAdmin.Descriptor,
            "Delete",
            HordeRights.Deploy,
            (request, call) =>
                (call.Audit, request.App) = ($"manifest delete {request.App}", call.Qualify(request.App)),
            Conclude
        );
        table.Add<ManifestChange, ManifestOutcome>(
            ManifestAdmin.Descriptor,
            "Commit",
            HordeRights.Deploy,
            LimitChange,
            Conclude
        );
    }

    private static void LimitKey(KeyRequest request, HordeCall call)
    {
        if (
            Array.Find(ManifestPrefixes, prefix => request.Key.StartsWith(prefix, StringComparison.Ordinal)) is
            { } found
        )
            request.Key = found + call.Qualify(request.Key[found.Length..]);
        else
            call.Demand(!call.IsGuest);
    }

    private static void LimitChange(ManifestChange request, HordeCall call)
    {
        var body = call.ReadSigned(request.Document, ManifestBody.Parser, it => HordeNames.HordeOf(it.App));
        call.Audit =
            $"{(request.Secrets.Count == 0 ? "manifest" : "secret")} set {HordeNames.LocalOf(body.App)}, version {body.Version}";
    }

    private static void Conclude(ManifestOutcome outcome, HordeCall call) =>
        call.Audit = outcome.Succeeded ? call.Audit : null;

    private static void LimitPublication(PublishRequest request, HordeCall call)
    {
        var record = call.ReadSigned(request.Document, MusterRecord.Parser, it => it.Horde);
        call.DemandFiles(record.Files.Prepend(record.Checksum));
        call.Audit = $"publish {record.Instance}, {record.Checksum}";
    }

    private static void LimitUpload(PutRequest request, HordeCall call)
    {
        if (!call.IsGuest || request.Header is not { } header)
            return;
        call.Demand(header.Marks == 0 && call.Files.Count == 0);
        call.Files.Add(header.Checksum);
    }
}
