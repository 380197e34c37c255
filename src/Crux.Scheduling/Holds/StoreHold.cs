using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Leases;
using Google.Protobuf;

namespace Crux.Scheduling.Holds;

/// <summary>Notices that deans last obeyed another store, and keeps the <see cref="ProctorRecord"/> that says which one this is.</summary>
internal sealed class StoreHold
{
    /// <summary>The oldest is forgotten, and a node of that store then begins a hold again.</summary>
    private const int MaxFormerStores = 64;

    /// <summary>The ids of other stores that group info has yet to take.</summary>
    private readonly SortedSet<ulong> _foreign = [];
    private long _foundUnixMs;

    /// <summary>Call it with a node's first report, before anything is decided about its instances.</summary>
    public void Meet(DeanReport report, IntentSnapshot intent, long nowUnixMs)
    {
        // A restore is meant to replace the earlier store, and holds only if the operator asks for that.
        var predatesRestore = report.Epoch <= EpochRules.FloorOf(intent);
        if (report.StoreId == 0 || predatesRestore || intent.Proctor is not { } own || IsKnown(own, report.StoreId))
            return;
        _foundUnixMs = _foreign.Count == 0 ? nowUnixMs : _foundUnixMs;
        if (_foreign.Count < MaxFormerStores)
            _foreign.Add(report.StoreId);
    }

    public void Observe(IntentSnapshot intent) =>
        _foreign.RemoveWhere(id => intent.Proctor is { } own && IsKnown(own, id));

    /// <summary>Null if there is no hold. It counts even before it is stored.</summary>
    public HoldRecord? Find(IntentSnapshot intent) =>
        intent.StoreHold
        ?? (
            _foreign.Count == 0
                ? null
                : new HoldRecord
                {
                    Version = EpochRules.RecordVersion,
                    Cause = HoldCause.NewStore,
                    SinceUnixMs = _foundUnixMs,
                }
        );

    /// <summary>They must be stored together: once a store is known, only the stored hold keeps proctor back.</summary>
    public List<InfoWrite> FindWrites(IntentSnapshot intent)
    {
        if (intent.Proctor is not { Version: EpochRules.RecordVersion } stored || _foreign.Count == 0)
            return [];
        var record = new ProctorRecord(stored);
        record.FormerStoreIds.Clear();
        record.FormerStoreIds.AddRange(stored.FormerStoreIds.Concat(_foreign).TakeLast(MaxFormerStores));
        List<InfoWrite> writes = [new(IntentKeys.Proctor, record.ToByteArray())];
        if (intent.StoreHold is null)
            writes.Add(new(IntentKeys.StoreHold, Find(intent).ToByteArray()));
        return writes;
    }

    private static bool IsKnown(ProctorRecord own, ulong store) =>
        own.StoreId == store || own.FormerStoreIds.Contains(store);
}
