using Crux.Intent;
using Crux.Intent.Lists;
using Crux.Intent.Snapshots;
using Crux.Store;
using Google.Protobuf;

namespace Crux.Scheduling.Rollouts;

/// <summary>Makes the transaction that stores proctor's changes to rollouts.</summary>
internal static class RolloutWrites
{
    /// <summary>A transaction takes no further record beyond these; the next one has the rest. Both suit etcd's defaults.</summary>
    private const int MaxWrites = 100, MaxBytes = 256 << 10;

    /// <summary>The changed records with the documents that they need; if there are none, the removal of what nothing needs. Null if there is nothing to do.</summary>
    public static InfoTransaction? Of(Catalog catalog, IEnumerable<(string Name, RolloutRecord Record)> changes, long nowUnixMs)
    {
        var intent = catalog.Intent;
        List<InfoCondition> conditions = [new(IntentKeys.RolloutsLock, intent.RolloutsLock)];
        var writes = new Dictionary<string, byte[]?>();
        foreach (var (name, record) in changes.TakeWhile(_ => writes.Count < MaxWrites && writes.Values.Sum(value => value!.Length) < MaxBytes))
        {
            conditions.Add(new(IntentKeys.Rollouts + name, intent.Rollouts.GetValueOrDefault(name)?.Revision ?? 0));
            writes[IntentKeys.Rollouts + name] = record.ToByteArray();
            foreach (var document in record.Documents.Where(hash => !intent.Documents.ContainsKey(hash)).Select(catalog.Find).OfType<Document>())
                writes[IntentKeys.Documents + document.Hash] = document.Raw.ToArray();
        }
        if (writes.Count == 0)
            writes = FindUnused(catalog).SelectMany(key => Remove(intent, key, nowUnixMs)).DistinctBy(write => write.Key).Take(MaxWrites).ToDictionary(write => write.Key, write => write.Value);
        return writes.Count == 0 ? null : new(conditions, [.. writes.Select(it => new InfoWrite(it.Key, it.Value)), new(IntentKeys.RolloutsLock, [])]);
    }

    /// <summary>Other records that only proctor writes. Null if there are none.</summary>
    public static InfoTransaction? Of(IntentSnapshot intent, IReadOnlyList<(string Key, byte[]? Value)> records)
    {
        var bytes = 0;
        var writes = records.TakeWhile((record, index) => ((bytes += record.Value?.Length ?? 0) < MaxBytes && index < MaxWrites) || index == 0).Select(record => new InfoWrite(record.Key, record.Value));
        return records.Count == 0 ? null : new([new(IntentKeys.RolloutsLock, intent.RolloutsLock)], [.. writes, new(IntentKeys.RolloutsLock, [])]);
    }

    // A list that was the way back kept its images until now.
    private static IEnumerable<InfoWrite> Remove(IntentSnapshot intent, string key, long nowUnixMs) =>
        [new(key, null), .. intent.Documents.GetValueOrDefault(key[(key.LastIndexOf('/') + 1)..])?.List.ReleaseImages(intent.Services, DateTimeOffset.FromUnixTimeMilliseconds(nowUnixMs)) ?? []];

    private static IEnumerable<string> FindUnused(Catalog catalog)
    {
        var intent = catalog.Intent;
        // What a later version wrote may need anything.
        if (intent.Lists.Values.Any(list => list.Problem is not null))
            return [];
        var documents = intent.Rollouts.Values.Any(it => it.Record is null) ? [] : intent.Documents.Keys.Except(intent.Rollouts.Values.SelectMany(it => it.Record!.Documents));
        return
        [
            .. intent.Rollouts.Keys.Where(name => catalog.Services.GetValueOrDefault(name)?.Requested.IsJob ?? true).Select(name => IntentKeys.Rollouts + name),
            .. intent.Updates.Keys.Except(catalog.Services.Keys).Select(name => IntentKeys.Updates + name),
            .. documents.Select(hash => IntentKeys.Documents + hash),
        ];
    }
}
