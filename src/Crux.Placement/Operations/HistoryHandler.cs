using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.History;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Node.Systems;
using Crux.Placement.History;
using Crux.Plumbing;
using Crux.Scheduling;
using Crux.Scheduling.Jobs;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Placement.Operations;

/// <summary>Reads the history of a list, and prepares what an apply or a rollback adds to its transaction.</summary>
internal sealed class HistoryHandler(NodeContext node, RevisionStore store, ProctorQueries queries)
{
    private long NowUnixMs => node.Clock.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>The oldest first.</summary>
    public async Task<IEnumerable<RevisionState>> ReadAsync(
        IntentSnapshot intent,
        string list,
        CancellationToken cancellationToken
    )
    {
        var book = BookOf(intent, list);
        if (book.Present is not { } present)
            throw CallFault.Refused($"There is no list '{list}'. 'crux lists' shows them.");
        var newest = new RevisionState
        {
            Revision = book.Revisions[^1],
            List = Document.BytesOf(present.List),
            Artifacts = { present.Artifacts.Select(Document.BytesOf) },
            Manifests = { present.Manifests.Select(Document.BytesOf) },
        };
        return (await store.ReadAsync(list, book.Revisions.SkipLast(1), cancellationToken)).Append(newest);
    }

    /// <summary>Stores the documents of the new revision, and returns the writes that make it count.</summary>
    /// <param name="warnings">It adds its own.</param>
    public async Task<List<InfoWrite>> StageAsync(
        IntentSnapshot intent,
        ListChange change,
        ApplyRequest request,
        List<string> warnings,
        CancellationToken cancellationToken
    )
    {
        var book = BookOf(intent, change.Name);
        var closed = book.Close(job => JobCalendar.HasSucceeded(job, intent.Jobs.GetValueOrDefault(job.Name)));
        var writes =
            request.RollbackTo == 0
                ? []
                : await KeepJobsFinishedAsync(change, request, closed, warnings, cancellationToken);
        var documents = new RevisionDocuments(change.After, change.List!, artifacts: []);
        var next = new ListRevision
        {
            UnixMs = NowUnixMs,
            Signer = node.Operators.NameOf(documents.List.Signed!.Signer),
            Cause = CauseOf(request),
            RollbackTo = request.RollbackTo,
            Contents = documents.Contents.Hash,
        };
        try
        {
            if (book is { IsPresentStored: false, Present: { } present })
                closed[^1].Bytes = await store.StageAsync(change.Name, present, stored: null, cancellationToken);
            next.Bytes = await store.StageAsync(change.Name, documents, book.Present, cancellationToken);
        }
        catch (GroupInfoException problem) when (problem.Fault == InfoFault.Refused)
        {
            // A full store must still take a list that needs no more room.
            warnings.Add($"This change is missing from the list's history. {problem.Message}");
            return writes;
        }
        if (book.IsFull)
        {
            warnings.Add(
                $"The histories of all lists take more than {HistoryBook.MaxBytes >> 20} MiB, so this one keeps only "
                    + $"{HistoryBook.KeptWhenFull} revisions. Delete lists that you don't need, or publish their large files."
            );
        }
        return [.. writes, new(IntentKeys.Histories + change.Name, book.Append(closed, change, next).ToByteArray())];
    }

    private static string CauseOf(ApplyRequest request) =>
        request.RollbackTo > 0 ? RevisionCauses.Rollback
        : request.TakesOver ? RevisionCauses.TakeOver
        : request.Scaled.Length > 0 ? RevisionCauses.Scale
        : RevisionCauses.Apply;

    private HistoryBook BookOf(IntentSnapshot intent, string list) =>
        new(intent, list, Signatures.Of(node).With(intent.Hordes), node.Operators.NameOf);

    private async Task<List<InfoWrite>> KeepJobsFinishedAsync(
        ListChange change,
        ApplyRequest request,
        List<ListRevision> revisions,
        List<string> warnings,
        CancellationToken cancellationToken
    )
    {
        var target = revisions.Find(revision => revision.Number == request.RollbackTo)
            ?? throw CallFault.Refused(
                $"The list '{change.Name}' has no revision {request.RollbackTo}, so nothing was changed. See 'crux history {change.Name}'."
            );
        var finished = new FinishedJobs(change.After, change.List!, target);
        foreach (var job in request.AllowStop ? [] : finished.WithRun)
            await DemandIdleAsync(job.Name, cancellationToken);
        if (finished.Jobs.Select(job => job.Name).ToList() is [var first, ..] names)
        {
            warnings.Add(
                $"{string.Join(", ", names)} had finished in revision {target.Number}, and {(names.Count == 1 ? "does" : "do")} not run again. "
                    + $"'crux job run {first}' runs it."
            );
        }
        return finished.ToWrites(NowUnixMs);
    }

    // A run that only waits may end at once. A migration that is stopped halfway may leave its data in between.
    private async Task DemandIdleAsync(string job, CancellationToken cancellationToken)
    {
        var state = await queries.GetStateAsync(new StateRequest { Service = job }, cancellationToken);
        if (
            state.Unavailable.Length > 0
            || state.Instances.Any(it => it.State is not (InstanceStates.Exited or InstanceStates.Failed))
        )
        {
            throw PlacementFault.WouldStop(
                $"The job {job} is running, and the rollback would stop it halfway; nothing was changed. "
                    + $"Wait until 'crux jobs {job}' shows its end, or add --allow-stop."
            );
        }
    }
}
