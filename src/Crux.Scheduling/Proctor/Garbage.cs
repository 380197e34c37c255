using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Volumes;
using Crux.Store;

namespace Crux.Scheduling.Proctor;

/// <summary>Finds proctor's records that nothing needs any more.</summary>
internal static class Garbage
{
    /// <summary>The writes that remove them, each group with those that belong to it.</summary>
    public static IEnumerable<InfoTransaction> Find(Catalog catalog, long nowUnixMs)
    {
        var intent = catalog.Intent;
        // What a later version wrote may need anything.
        if (intent.Lists.Values.Any(list => list.Problem is not null))
            return [];
        var rollouts = intent.Rollouts.Keys.Where(name => catalog.Services.GetValueOrDefault(name)?.Requested.IsJob ?? true);
        var keys = rollouts.Select(name => IntentKeys.Rollouts + name)
            .Concat(intent.Updates.Keys.Where(name => !catalog.Services.ContainsKey(name)).Select(name => IntentKeys.Updates + name))
            .Concat(intent.Moves.Keys.Where(owner => MoveRecords.BindingsOf(intent, owner).Count == 0).Select(owner => IntentKeys.Moves + owner))
            .Concat(JobCalendar.FindUnused(intent));
        var records = keys.Select(key => new InfoWrite(key, null)).Concat(EnvoyBoard.FindUnused(catalog));
        return records.Select(write => new InfoTransaction([], [write])).Concat(FindDocuments(intent, nowUnixMs));
    }

    private static IEnumerable<InfoTransaction> FindDocuments(IntentSnapshot intent, long nowUnixMs)
    {
        if (intent.Rollouts.Values.Any(rollout => rollout.Record is null))
            return [];
        var now = DateTimeOffset.FromUnixTimeMilliseconds(nowUnixMs);
        // A list that was the way back kept its images until now.
        return intent.Documents.Keys.Except(intent.Rollouts.Values.SelectMany(rollout => rollout.Record!.Documents)).Select(hash =>
            new InfoTransaction(
                [], [new(IntentKeys.Documents + hash, null), .. intent.Documents[hash].List.ReleaseImages(intent.Services, now)]));
    }
}
