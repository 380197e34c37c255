using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Changes;
using Crux.Store;

namespace Crux.Placement.Operations;

/// <summary>Applies and deletes lists. It needs the keepers, and asks proctor what a change would stop if proctor answers.</summary>
internal sealed class ListWriter(NodeContext node, IGroupInfo info, ProctorQueries queries, IntentReader reader)
{
    /// <summary>How often a change is tried again when another operator changed a list at the same time.</summary>
    private const int MaxAttempts = 32;

    public Task<IntentReply> ApplyAsync(ApplyRequest request, CancellationToken cancellationToken)
    {
        var document = new Document(request.Document.ToByteArray());
        return RepeatAsync(intent => TryApplyAsync(document, request, intent, cancellationToken), cancellationToken);
    }

    public Task<IntentReply> DeleteAsync(NameRequest request, CancellationToken cancellationToken) =>
        RepeatAsync(
            intent =>
            {
                if (!intent.Lists.ContainsKey(request.Name))
                    throw CallFault.Refused($"There is no list '{request.Name}'. 'crux lists' shows them.");
                if (request.HasIfRevision)
                    DemandRevision(intent, request.Name, request.IfRevision);
                var change = ListChange.Delete(intent, request.Name);
                GuardRoutes(intent, change, request.AllowStop);
                return TryCommitAsync(change, allowsStop: false, [], cancellationToken);
            },
            cancellationToken
        );

    // The change is committed only if no list has changed since this snapshot, so the check holds until then.
    private static void DemandRevision(IntentSnapshot intent, string name, long revision)
    {
        if ((intent.Lists.GetValueOrDefault(name)?.Revision ?? 0) != revision)
            throw CallFault.Refused(
                $"The list '{name}' has just been changed by somebody else, so nothing was changed. Run the plan again."
            );
    }

    private static void DemandNoObjection(
        IntentSnapshot intent,
        AppliedList list,
        Signatures signatures,
        ICollection<string> flags
    )
    {
        var listed = (intent.Lists.GetValueOrDefault(list.Name)?.Services ?? []).ToDictionary(service => service.Name);
        var resolver = new VersionResolver(intent, signatures);
        if (Objection.FindRefusal(ChangeRules.Check(intent, list, FindPresent), flags) is { } refusal)
            throw PlacementFault.WouldStop(refusal);

        ListedService? FindPresent(string name) =>
            listed.TryGetValue(name, out var service) ? resolver.VersionsOf(service).Effective ?? service : null;
    }

    private static void GuardRoutes(IntentSnapshot intent, ListChange change, bool allowsStop)
    {
        if (!allowsStop && RouteClaims.FindLoss(intent, change.After) is { } loss)
            throw PlacementFault.WouldStop(loss);
    }

    private async Task<IntentReply> RepeatAsync(
        Func<IntentSnapshot, Task<IntentReply?>> change,
        CancellationToken cancellationToken
    )
    {
        for (var attempt = 0; attempt < MaxAttempts; attempt++)
        {
            if (await change(await reader.ReadAsync(cancellationToken)) is { } reply)
                return reply;
        }
        throw CallFault.Refused("Other lists kept changing, so this one was not written. Try again.");
    }

    // Null if another change came first.
    private async Task<IntentReply?> TryApplyAsync(
        Document document,
        ApplyRequest request,
        IntentSnapshot intent,
        CancellationToken cancellationToken
    )
    {
        var signatures = Signatures.Of(node).With(intent.Hordes);
        var change = ListChange.Apply(intent, document, request.Table);
        var list = change.List!;
        var signed = change.ChangedDocuments.Select(it => it.List).Prepend(list);
        var ofNetworks = list.Networks is { } networks ? signatures.CheckNetworks(networks, list.Name) : null;
        if ((signed.Select(signatures.CheckList).FirstOrDefault(it => it is not null) ?? ofNetworks) is { } problem)
        {
            var operators = list.Body.Horde.Length > 0 ? "crux horde operator list" : "crux operator list";
            throw CallFault.Refused($"The list is refused: {problem}. See '{operators}' for who may apply lists.");
        }
        if (request.HasIfRevision)
            DemandRevision(intent, list.Name, request.IfRevision);
        if (intent.FindConflict(list) is { } conflict)
            throw CallFault.Refused(conflict);
        GuardRoutes(intent, change, request.AllowStop);
        if (
            await new HordeAdmission(node, info, queries).TryAdmitAsync(list, intent, cancellationToken)
            is not { } warnings
        )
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
        DemandNoObjection(intent, list, signatures, request.Flags);
        if (intent.Lists.ContainsKey(list.Name))
            warnings.AddRange(await CheckStopsAsync(change, request.AllowStop, cancellationToken));
        return await TryCommitAsync(change, request.AllowStop, warnings, cancellationToken);
    }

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
        var outcome = reply.IsUnguarded ? "" : " If it would, proctor refuses it later, and 'crux ps' says so.";
        return
        [
            $"Proctor has not checked whether this change stops instances without a replacement, because {reply.Unavailable}.{outcome}",
        ];
    }

    private async Task<IntentReply?> TryCommitAsync(
        ListChange change,
        bool allowsStop,
        List<string> warnings,
        CancellationToken cancellationToken
    )
    {
        var outcome = await info.CommitAsync(
            change.ToTransaction(allowsStop, node.Clock.Time.GetUtcNow()),
            cancellationToken
        );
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
