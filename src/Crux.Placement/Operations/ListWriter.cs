using Crux.Contracts.Info;
using Crux.Documents;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Placement.History;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Crux.Store;
using Crux.Store.Manifests;

namespace Crux.Placement.Operations;

/// <summary>Applies and deletes lists. It needs the keepers, and asks proctor what a change would stop if proctor answers.</summary>
/// <remarks>A list and its new manifests take effect in one transaction. All checks come before it, and what is written earlier has no effect.</remarks>
internal sealed class ListWriter(
    NodeContext node,
    IGroupInfo info,
    ManifestSystem manifests,
    ProctorQueries queries,
    IntentReader reader
)
{
    /// <summary>How often a change is tried again when another operator changed a list at the same time.</summary>
    private const int MaxAttempts = 32;

    private readonly RevisionStore _revisions = new(info);

    private DateTimeOffset Now => node.Clock.Time.GetUtcNow();

    public async Task<IntentReply> ApplyAsync(ApplyRequest request, CancellationToken cancellationToken)
    {
        var document = new Document(request.Document.ToByteArray());
        var batch = await manifests.CheckAsync(request.Manifests, cancellationToken);
        // An earlier apply whose node died may have left secrets that take the room for these.
        await batch.TidyAsync(cancellationToken);
        try
        {
            return await RepeatAsync(
                (intent, unchanged) => TryApplyAsync(document, request, batch, intent, unchanged, cancellationToken),
                cancellationToken
            );
        }
        finally
        {
            await batch.TidyAsync(CancellationToken.None);
        }
    }

    public async Task<IntentReply> DeleteAsync(NameRequest request, CancellationToken cancellationToken)
    {
        List<string> dropped = [];
        var reply = await RepeatAsync(
            (intent, _) =>
            {
                if (!intent.Lists.ContainsKey(request.Name))
                    throw CallFault.Refused($"There is no list '{request.Name}'. 'crux lists' shows them.");
                if (request.HasIfRevision)
                    DemandRevision(intent, request.Name, request.IfRevision);
                var change = ListChange.Delete(intent, request.Name);
                GuardRoutes(intent, change, request.AllowStop);
                dropped = [.. change.Dropped.Where(intent.Manifests.ContainsKey)];
                return TryCommitAsync(change, change.ToTransaction(allowsStop: false, Now), [], cancellationToken);
            },
            cancellationToken
        );
        await ReleaseFilesAsync([.. dropped.Union(await _revisions.SweepDeletedAsync(Now))]);
        return reply;
    }

    // The change is committed only if no list has changed since this snapshot, so the check holds until then.
    private static void DemandRevision(IntentSnapshot intent, string name, long revision)
    {
        if ((intent.Lists.GetValueOrDefault(name)?.Revision ?? 0) != revision)
            throw CallFault.Refused(
                $"The list '{name}' has just been changed by somebody else, so nothing was changed. Run the plan again."
            );
    }

    // The operator has compared its secrets with these manifests. After another change they would be a mix of two files.
    private static void DemandManifests(
        IntentSnapshot intent,
        AppliedList list,
        IEnumerable<KeyValuePair<string, long>> revisions
    )
    {
        var names = list.Services.Select(service => service.Name).ToHashSet();
        foreach (var (app, revision) in revisions)
        {
            if (!names.Contains(app))
                throw CallFault.Refused(
                    $"The list is refused: it comes with a manifest of {app}, which it does not run."
                );
            if (intent.RevisionOf(ManifestKeys.Current + app) != revision)
                throw CallFault.Refused(
                    $"Somebody else has just changed the manifest of {app}, so nothing was changed. Run the command again."
                );
        }
    }

    private static void DemandNoObjection(
        IntentSnapshot intent,
        ListChange change,
        Signatures signatures,
        ApplyRequest request
    )
    {
        var listed = (intent.Lists.GetValueOrDefault(change.Name)?.Services ?? []).ToDictionary(service =>
            service.Name
        );
        var resolver = new VersionResolver(intent, signatures);
        if (
            listed.TryGetValue(change.Scaled, out var scaled)
            && change.List!.Services.FirstOrDefault(it => it.Name == change.Scaled) is { } next
            && Retries.FindScaleRefusal(resolver.VersionsOf(scaled), next) is { } problem
        )
            throw PlacementFault.WouldStop(problem);
        var objections = ChangeRules
            .Check(intent.WithManifests(change.Manifests), change.List!, FindPresent)
            .Where(it =>
                it.Service.Length == 0 || change.IsMeant(HordeNames.Qualify(change.List!.Body.Horde, it.Service))
            );
        if (request.RollbackTo > 0)
            objections = objections.Concat(RollbackRules.Check(intent, change.List!, change.Manifests, FindVersions));
        if (Objection.FindRefusal(objections, request.Flags) is { } refusal)
            throw PlacementFault.WouldStop(refusal);

        ServiceVersions? FindVersions(string name) =>
            listed.TryGetValue(name, out var service) ? resolver.VersionsOf(service) : null;

        ListedService? FindPresent(string name) =>
            FindVersions(name) is { } versions ? versions.Effective ?? versions.Listed : null;
    }

    private static void GuardRoutes(IntentSnapshot intent, ListChange change, bool allowsStop)
    {
        if (!allowsStop && RouteClaims.FindLoss(intent, change.After) is { } loss)
            throw PlacementFault.WouldStop(loss);
    }

    // The change gets the intent, and the condition that its manifests are still the present ones.
    private async Task<IntentReply> RepeatAsync(
        Func<IntentSnapshot, InfoCondition, Task<IntentReply?>> change,
        CancellationToken cancellationToken
    )
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            var manifestsLock = await info.GetAsync(ManifestKeys.Lock, cancellationToken);
            var unchanged = new InfoCondition(ManifestKeys.Lock, manifestsLock?.Revision ?? 0);
            if (await change(await reader.ReadAsync(cancellationToken), unchanged) is { } reply)
                return reply;
        }
        throw CallFault.Refused("Other lists or manifests kept changing, so this one was not written. Try again.");
    }

    // Null if another change came first.
    private async Task<IntentReply?> TryApplyAsync(
        Document document,
        ApplyRequest request,
        ManifestBatch batch,
        IntentSnapshot intent,
        InfoCondition manifestsUnchanged,
        CancellationToken cancellationToken
    )
    {
        var signatures = Signatures.Of(node).With(intent.Hordes);
        var change = ListChange.Apply(
            intent,
            document,
            request.Table,
            [.. batch.Manifests.Select(it => new Document(it.Raw))]
        );
        var list = change.List!;
        change.Scaled = request.Scaled.Length > 0 ? HordeNames.Qualify(list.Body.Horde, request.Scaled) : "";
        change.Only = [.. request.Only.Select(service => HordeNames.Qualify(list.Body.Horde, service))];
        change.TakesOver = request.TakesOver;
        var signed = change.ChangedDocuments.Select(it => it.List).Prepend(list);
        var ofNetworks = list.Networks is { } networks ? signatures.CheckNetworks(networks, list.Name) : null;
        if ((signed.Select(signatures.CheckList).FirstOrDefault(it => it is not null) ?? ofNetworks) is { } problem)
        {
            var operators = list.Body.Horde.Length > 0 ? "crux horde operator list" : "crux operator list";
            throw CallFault.Refused($"The list is refused: {problem}. See '{operators}' for who may apply lists.");
        }
        if (request.HasIfRevision)
            DemandRevision(intent, list.Name, request.IfRevision);
        DemandManifests(intent, list, request.IfManifestRevisions.Concat(batch.BaseRevisions));
        if (intent.WithManifests(change.Manifests).FindConflict(list) is { } conflict)
            throw CallFault.Refused(conflict);
        GuardRoutes(intent, change, request.AllowStop);
        if (await new HordeAdmission(node, info, queries).TryAdmitAsync(change, cancellationToken) is not { } warnings)
            return null;

        if (change.ChangesNothing(signatures))
        {
            // The flag is a request by itself: it stops what is out of place already.
            if (request.AllowStop)
                warnings.AddRange(await CheckStopsAsync(change, allowsStop: true, cancellationToken));
            var revision = request.AllowStop
                ? (await info.CommitAsync(new([], [change.AllowStops()]), cancellationToken)).Revision
                : 0;
            var dangling = intent.FindDanglingNames(list.Body.Horde);
            return new IntentReply
            {
                Revision = Math.Max(revision, intent.Lists[list.Name].Revision),
                Warnings = { warnings, dangling },
            };
        }
        DemandNoObjection(intent, change, signatures, request);
        warnings.AddRange(await new ReplicaAdmission(queries).AdmitAsync(intent, change, cancellationToken));
        if (intent.Lists.ContainsKey(list.Name))
            warnings.AddRange(await CheckStopsAsync(change, request.AllowStop, cancellationToken));
        await batch.StageAsync(cancellationToken);
        var history = await new HistoryHandler(node, _revisions, queries).StageAsync(
            intent,
            change,
            request,
            warnings,
            cancellationToken
        );
        var whole = change.ToTransaction(request.AllowStop, Now, [.. batch.Writes, .. history]);
        whole = whole with { Conditions = [.. whole.Conditions, manifestsUnchanged] };
        var reply = await TryCommitAsync(change, whole, warnings, cancellationToken);
        if (reply is not null)
            await ReleaseFilesAsync(await _revisions.SweepAsync(list.Name, Now));
        return reply;
    }

    // The shipped files of these services that no kept revision needs any more.
    private Task ReleaseFilesAsync(IReadOnlyCollection<string> services) => manifests.TidyAsync(services, async token =>
        {
            var intent = await reader.ReadAsync(token);
            // A list that can't be read may run any of them.
            var unlisted = intent.Lists.Values.Any(list => list.Problem is not null)
                ? []
                : services.Except(intent.Services.Select(service => service.Name));
            return new(unlisted.ToHashSet(), new(IntentKeys.ListsLock, intent.ListsLock));
        });

    // Proctor checks again when it takes the change, so a list that passes here unchecked still stops nothing.
    private async Task<IEnumerable<string>> CheckStopsAsync(
        ListChange change,
        bool allowsStop,
        CancellationToken cancellationToken
    )
    {
        var query = new StopQuery
        {
            Lists = { change.ChangedDocuments.Select(Document.BytesOf) },
            ListManifests = { change.Manifests.Select(Document.BytesOf) },
            DroppedServices = { change.Dropped },
        };
        if (allowsStop)
            query.CoveredServices.AddRange(change.ListCovered());
        var reply = await queries.CheckStopsAsync(query, cancellationToken);
        if (reply.Stops.Count > 0)
            return allowsStop
                ? [$"This stops {StopText.Describe(reply.Stops)}"]
                : throw PlacementFault.WouldStop(StopText.Unchanged(reply.Stops));
        if (reply.Unavailable.Length == 0 || allowsStop)
            return [];
        var outcome = reply.IsUnguarded ? "" : " If it would, the scheduler refuses it later, and 'crux ps' says so.";
        return
        [
            $"The scheduler has not checked whether this change stops instances without a replacement, because {reply.Unavailable}.{outcome}",
        ];
    }

    private async Task<IntentReply?> TryCommitAsync(
        ListChange change,
        InfoTransaction transaction,
        List<string> warnings,
        CancellationToken cancellationToken
    )
    {
        if (
            transaction.Writes.Count > InfoLimits.MaxOperations
            || transaction.Writes.Sum(it => it.Key.Length + (it.Value?.Length ?? 0)) > InfoLimits.MaxTransactionBytes
        )
        {
            throw CallFault.Refused(
                $"The list and its new manifests exceed one transaction of {InfoLimits.MaxOperations} writes and "
                    + $"{InfoLimits.MaxTransactionBytes >> 20} MiB, so nothing was changed. Split the list."
            );
        }
        var outcome = await info.CommitAsync(transaction, cancellationToken);
        var dangling = change.After.FindDanglingNames(HordeNames.HordeOf(change.Name));
        return outcome.Succeeded
            ? new IntentReply
            {
                Changed = true,
                Revision = outcome.Revision,
                Warnings = { warnings, dangling },
            }
            : null;
    }
}
