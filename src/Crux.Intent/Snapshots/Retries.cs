using Crux.Contracts.Info;
using Crux.Intent.Lists;
using Crux.Khan.Model;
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
    /// <param name="scaled">The service whose count changes; empty if none. It stays reverted too, and its way back gets that count.</param>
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
            if (intent.Rollouts.GetValueOrDefault(service.Name) is not { Record: { } stored } rollout)
                continue;
            var isScaled = service.Name == scaled;
            var staysReverted = isScaled ? IsStatementReverted(stored) : stored.Overruled && !isMeant(service.Name);
            // An apply that proctor has yet to take stays a request.
            var seen = stored.Requested.List;
            staysReverted &= seen == earlier[service.Name].Sources.List?.Hash || seen == old!.Document?.Hash;
            if (!staysReverted && !(isScaled && stored.IsGuarded))
                continue;

            var record = stored.Clone();
            if (staysReverted)
            {
                record.Requested.List = service.Sources.List!.Hash;
                record.Requested.Networks = service.Sources.Networks?.Hash ?? "";
                record.Requested.Artifact = "";
            }
            if (isScaled && service.Statement.Count is Count.Number { Value: var count })
            {
                record.Previous?.Count = count;
                // Otherwise proctor takes the new list, with its count, as the target.
                if (staysReverted)
                    record.Target.Count = count;
            }
            conditions.Add(new(IntentKeys.Rollouts + service.Name, rollout.Revision));
            writes.Add(new(IntentKeys.Rollouts + service.Name, record.ToByteArray()));
        }
        return new(conditions, writes);
    }

    /// <summary>Whether a scale changes the version that a service has gone back to, or may go back to, even if its list has that count.</summary>
    public static bool NeedsCount(IntentSnapshot intent, ListedService scaled)
    {
        if (intent.Rollouts.GetValueOrDefault(scaled.Name)?.Record is not { } record)
            return false;
        var back =
            IsStatementReverted(record) ? record.Effective
            : record.IsGuarded ? record.Previous
            : null;
        return back is not null && !(back.HasCount && scaled.Statement.Count == new Count.Number(back.Count));
    }

    /// <summary>The version that a scale leaves running; null if that is the one of the list.</summary>
    public static ListedService? FindScaledRevert(ServiceVersions present, ListedService next) =>
        present is { Record: { } record, Effective: { } running }
        && IsStatementReverted(record)
        && next.Statement.Count is Count.Number count
            ? running.WithCount(count.Value)
            : null;

    /// <summary>Why a reverted service can't get the count of <paramref name="next"/>; null if it can, or is not reverted.</summary>
    /// <remarks>The checks for a second writer see the list's statement, whose storage may differ from what runs.</remarks>
    public static string? FindScaleRefusal(ServiceVersions present, ListedService next) =>
        present is { Record: { } record, Effective: { } running }
        && IsStatementReverted(record)
        && !(next.Statement.Count is Count.Number count && running.TakesCount(count.Value))
            ? $"The last update of {HordeNames.LocalOf(next.Name)} was reverted, and the version that runs can't have this count; nothing was changed. "
                + $"First apply a corrected list, or run 'crux rollback {HordeNames.LocalOf(next.List)}'."
            : null;

    // After a reverted build, 'crux scale' names the build that runs, so its list asks for nothing new.
    private static bool IsStatementReverted(RolloutRecord record) =>
        record is { Overruled: true, Refusal: "", Requested.Artifact: "" };
}
