using Crux.Store;
using Crux.Store.Recovery;

namespace Crux.Placement.Tests.Simulation;

/// <summary>A model of group info: keys with revisions, conditions, and a limit on its size.</summary>
internal sealed class SimulatedStore
{
    private const int KeyOverheadBytes = 128;

    private readonly SortedDictionary<string, InfoEntry> _entries = new(StringComparer.Ordinal);

    public long Revision { get; private set; }

    public long SizeBytes { get; private set; }

    /// <summary>At this size only transactions that don't make it larger succeed.</summary>
    public long LimitBytes { get; set; } = long.MaxValue;

    public InfoListing List() => new([.. _entries.Values], Revision);

    /// <summary>A store with the keys of a backup, or with none if it is null, as after a second birth.</summary>
    public static SimulatedStore Restored(InfoListing? backup, long generation)
    {
        var store = new SimulatedStore { Revision = RestoreOrders.FirstRevisionOf(generation) };
        foreach (var entry in backup?.Entries ?? [])
            store._entries[entry.Key] = entry;
        store.SizeBytes = store._entries.Values.Sum(entry => SizeOf(entry.Key, entry.Value.Length));
        return store;
    }

    public bool Holds(InfoTransaction transaction) =>
        transaction.Conditions.All(condition => (_entries.GetValueOrDefault(condition.Key)?.Revision ?? 0) == condition.Revision);

    public bool HasRoomFor(InfoTransaction transaction) => GrowthOf(transaction.Writes) is var growth && (growth <= 0 || SizeBytes + growth <= LimitBytes);

    public InfoBatch Commit(IReadOnlyList<InfoWrite> writes)
    {
        Assert.Distinct(writes.Select(write => write.Key));
        SizeBytes += GrowthOf(writes);
        Revision++;
        foreach (var write in writes)
        {
            if (write.Value is null)
                _entries.Remove(write.Key);
            else
                _entries[write.Key] = new InfoEntry(write.Key, write.Value, Revision);
        }
        return new InfoBatch(Revision, writes);
    }

    private static long SizeOf(string key, int? valueBytes) => KeyOverheadBytes + key.Length + valueBytes ?? 0;

    private long GrowthOf(IEnumerable<InfoWrite> writes) =>
        writes.Sum(write => SizeOf(write.Key, write.Value?.Length) - SizeOf(write.Key, _entries.GetValueOrDefault(write.Key)?.Value.Length));
}
