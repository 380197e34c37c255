using Crux.Contracts.Info;
using Crux.Contracts.Instances;
using Crux.Intent;
using Crux.Intent.Muster;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Envoys;
using Crux.Scheduling.Jobs;
using Crux.Scheduling.Volumes;
using Google.Protobuf;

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
        var rollouts = intent.Rollouts.Keys.Where(name =>
            catalog.Services.GetValueOrDefault(name)?.Requested.IsJob ?? true
        );
        var keys = FindUnusedReverts(catalog)
            .Select(name => IntentKeys.Reverts + name)
            .Concat(
                intent
                    .Updates.Keys.Where(name => !catalog.Services.ContainsKey(name))
                    .Select(name => IntentKeys.Updates + name)
            )
            .Concat(
                intent
                    .Moves.Keys.Where(owner => MoveRecords.BindingsOf(intent, owner).Count == 0)
                    .Select(owner => IntentKeys.Moves + owner)
            )
            .Concat(
                intent
                    .LastImages.Keys.Where(name => !KeepsLastImage(name, catalog))
                    .Select(name => IntentKeys.LastImages + name)
            )
            .Concat(FindUnusedListVolumes(intent).Select(list => IntentKeys.ListVolumes + list))
            .Concat(FindInheritedMounts(catalog).Select(id => IntentKeys.Mounts + id))
            .Concat(LoadBoard.FindUnused(catalog))
            .Concat(JobCalendar.FindUnused(intent));
        var records = keys.Select(key => new InfoWrite(key, null)).Concat(EnvoyBoard.FindUnused(catalog));
        return rollouts
            .Select(name => RemoveRollout(name, intent))
            .Concat(records.Select(write => new InfoTransaction([], [write])))
            .Concat(FindDocuments(intent, nowUnixMs));
    }

    // After a rename, the binding of the new name says where the same data is.
    private static IEnumerable<string> FindInheritedMounts(Catalog catalog)
    {
        var byListed = catalog
            .Intent.Mounts.Where(it => it.Value.Created)
            .ToLookup(it => VolumeId.TryParse(it.Key, out var id) && catalog.Services.ContainsKey(id.Service));
        var inUse = byListed[true].Select(PlaceOf).ToHashSet();
        return byListed[false].Where(it => inUse.Contains(PlaceOf(it))).Select(it => it.Key);

        static (string Horde, NodeId Node, string Path) PlaceOf(KeyValuePair<string, VolumeBinding> mount) =>
            (HordeNames.HordeOf(mount.Key), VolumeBook.NodeOf(mount.Value), mount.Value.Path);
    }

    private static IEnumerable<string> FindUnusedListVolumes(IntentSnapshot intent) =>
        intent
            .ListVolumes.Where(it => !intent.Lists.ContainsKey(it.Key) && it.Value.Version == ListStorage.Version)
            .Where(it => !it.Value.Volumes.Any(volume => intent.Volumes.ContainsKey($"{volume.Id}")))
            .Select(it => it.Key);

    private static bool KeepsLastImage(string service, Catalog catalog) =>
        !catalog.Services.ContainsKey(service)
        && (
            catalog.Intent.VolumeIds.ContainsKey(service)
            || MountRecords.Of(catalog.Intent, service).Any()
            || catalog.Intent.WrittenBy(service).Any(id => catalog.Intent.Volumes.ContainsKey($"{id}"))
        );

    // Its reverts stay, so that the same list does not bring a bad build back.
    private static InfoTransaction RemoveRollout(string name, IntentSnapshot intent)
    {
        List<InfoWrite> writes = [new(IntentKeys.Rollouts + name, null)];
        if (intent.RevertsOf(name) is { Reverted.Count: > 0 } reverts)
            writes.Add(new(IntentKeys.Reverts + name, reverts.ToByteArray()));
        return new([], writes);
    }

    // A new rollout record has taken them over, or none of the builds is published any more.
    private static IEnumerable<string> FindUnusedReverts(Catalog catalog)
    {
        var intent = catalog.Intent;
        if (intent.Reverts.IsEmpty)
            return [];
        var published = intent
            .Published.Values.Select(document => document.Published)
            .OfType<MusterRecord>()
            .Select(record => HordeNames.Qualify(catalog.Signatures.HordeOf(record), record.Instance))
            .ToHashSet();
        return intent
            .Reverts.Where(it => intent.Rollouts.ContainsKey(it.Key) || !published.Overlaps(it.Value.Reverted))
            .Select(it => it.Key);
    }

    private static IEnumerable<InfoTransaction> FindDocuments(IntentSnapshot intent, long nowUnixMs)
    {
        if (intent.Rollouts.Values.Any(rollout => rollout.Record is null))
            return [];
        var now = DateTimeOffset.FromUnixTimeMilliseconds(nowUnixMs);
        // A list that was the way back kept its images until now.
        return intent
            .Documents.Keys.Except(intent.Rollouts.Values.SelectMany(rollout => rollout.Record!.Documents))
            .Select(hash => new InfoTransaction(
                [],
                [
                    new(IntentKeys.Documents + hash, null),
                    .. intent.Documents[hash].List.ReleaseImages(intent.Services, now),
                ]
            ));
    }
}
