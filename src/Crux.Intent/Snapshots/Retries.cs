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
    public static InfoTransaction KeepReverts(IntentSnapshot intent, AppliedList list, Func<string, bool> isMeant)
    {
        var old = intent.Lists.GetValueOrDefault(list.Name);
        var earlier = (old?.Services ?? []).ToDictionary(service => service.Name);
        List<InfoCondition> conditions = [];
        List<InfoWrite> writes = [];
        foreach (var service in list.Services.Where(it => !isMeant(it.Name) && earlier.ContainsKey(it.Name)))
        {
            if (intent.Rollouts.GetValueOrDefault(service.Name) is not { Record.Overruled: true } stored)
                continue;
            // An apply that proctor has yet to take stays a request.
            var seen = stored.Record.Requested.List;
            if (seen != earlier[service.Name].Sources.List?.Hash && seen != old!.Document?.Hash)
                continue;
            var record = stored.Record.Clone();
            record.Requested.List = service.Sources.List!.Hash;
            record.Requested.Networks = service.Sources.Networks?.Hash ?? "";
            record.Requested.Artifact = "";
            conditions.Add(new(IntentKeys.Rollouts + service.Name, stored.Revision));
            writes.Add(new(IntentKeys.Rollouts + service.Name, record.ToByteArray()));
        }
        return new(conditions, writes);
    }
}
