using Crux.Contracts.Info;
using Crux.Intent.Lists;
using Google.Protobuf;

namespace Crux.Intent.Snapshots;

/// <summary>Applying a list tries again what has failed in it. Scaling one of its services does not.</summary>
public static class Retries
{
    /// <summary>So that a transaction stays small. The next apply has the rest.</summary>
    private const int MaxJobs = 20;

    /// <summary>The writes that give each failed <c>once</c> job of these a new run.</summary>
    public static IEnumerable<InfoWrite> OfJobs(IntentSnapshot intent, IEnumerable<ListedService> services) =>
        services
            .Where(service => service.IsJob && intent.Jobs.GetValueOrDefault(service.Name) is { HasFailed: true })
            .Take(MaxJobs)
            .Select(job => new InfoWrite(IntentKeys.JobRequests + job.Name, []));

    /// <summary>Keeps the services that a command is not about at the version to which they were reverted.</summary>
    /// <remarks>A new signature is a request. So each such record says that proctor has already looked at the new document.</remarks>
    /// <param name="scaled">The service whose count changes; empty if none. It stays reverted too, and gets that count.</param>
    public static InfoTransaction KeepReverts(
        IntentSnapshot intent,
        AppliedList list,
        Func<string, bool> isMeant,
        string scaled
    )
    {
        var old = intent.Lists.GetValueOrDefault(list.Name);
        var earlier = (old?.Services ?? []).ToDictionary(service => service.Name);
        List<InfoCondition> conditions = [];
        List<InfoWrite> writes = [];
        foreach (var service in list.Services.Where(it => earlier.ContainsKey(it.Name)))
        {
            if (intent.Rollouts.GetValueOrDefault(service.Name) is not { Record.Overruled: true } stored)
                continue;
            var isScaled = service.Name == scaled && IsStatementReverted(stored.Record);
            if (isMeant(service.Name) && !isScaled)
                continue;
            // An apply that proctor has yet to take stays a request.
            var seen = stored.Record.Requested.List;
            if (seen != earlier[service.Name].Sources.List?.Hash && seen != old!.Document?.Hash)
                continue;
            var record = stored.Record.Clone();
            record.Requested.List = service.Sources.List!.Hash;
            record.Requested.Networks = service.Sources.Networks?.Hash ?? "";
            record.Requested.Artifact = "";
            if (isScaled)
                writes.AddRange(PlaceAsListed(record, service));
            conditions.Add(new(IntentKeys.Rollouts + service.Name, stored.Revision));
            writes.Add(new(IntentKeys.Rollouts + service.Name, record.ToByteArray()));
        }
        return new(conditions, writes);
    }

    /// <summary>Why a reverted service can't get the count of <paramref name="next"/>; null if it can, or is not reverted.</summary>
    public static string? FindScaleRefusal(ServiceVersions present, ListedService next)
    {
        if (
            present is not { Record: { } record, Effective.Statement.Program: var running }
            || !IsStatementReverted(record)
        )
            return null;
        // The checks for a second writer see the list's statement, whose storage may differ from what runs.
        var mayAddWriter = running.HasStorage && !next.Statement.IsSingle;
        return mayAddWriter || running.IsExclusive
            ? $"The last update of {HordeNames.LocalOf(next.Name)} was reverted, so it does not run as its list says; nothing was changed. "
                + $"First apply a corrected list, or run 'crux rollback {HordeNames.LocalOf(next.List)}'."
            : null;
    }

    // After a reverted build, 'crux scale' names the build that runs, so its list asks for nothing new.
    private static bool IsStatementReverted(RolloutRecord record) =>
        record is { Overruled: true, Refusal: "", Requested.Artifact: "" };

    // Returns the writes of the documents that the record now needs, and that a later list would take along.
    private static IEnumerable<InfoWrite> PlaceAsListed(RolloutRecord record, ListedService service)
    {
        record.Effective?.Placement = record.Requested.Clone();
        record.Previous?.Placement = record.Requested.Clone();
        Document?[] documents = [service.Sources.List, service.Sources.Networks];
        return documents.OfType<Document>().Select(it => new InfoWrite(IntentKeys.Documents + it.Hash, it.Bytes));
    }
}
