using Crux.Contracts.Info;
using Crux.Intent;
using Crux.Intent.Snapshots;
using Crux.Scheduling.Changes;
using Crux.Scheduling.Holds;

namespace Crux.Scheduling.Proctor;

/// <summary>
/// Chooses proctor's next transaction. Garbage goes first, so that it never waits behind a write that a full store refuses.
/// In a full store, results and bindings take their space from a reserve, and only new versions wait.
/// </summary>
public sealed class WritePlanner
{
    /// <summary>A transaction takes no further group beyond these; the next one has the rest. Both suit etcd's defaults.</summary>
    private const int MaxWrites = 100,
        MaxBytes = 256 << 10;

    /// <summary>Enough for some hundred results and bindings.</summary>
    private const int ReserveBytes = 64 << 10;

    /// <summary>What the store counts for a key beyond its name and value.</summary>
    private const int KeyOverheadBytes = 128;

    /// <summary>A store with more entries is searched for garbage as much less often.</summary>
    private const int EntriesPerPeriod = 2_000;

    private static readonly TimeSpan GarbagePeriod = TimeSpan.FromSeconds(1),
        RetryDelay = TimeSpan.FromSeconds(5);

    private InfoTransaction? _garbage;
    private IntentSnapshot? _searched;
    private Instant _searchAt;

    /// <summary>Until when the store counts as full, and until when even the reserve is not tried.</summary>
    private Instant _fullUntil,
        _blockedUntil;
    private string _problem = "";

    /// <summary>Why the store refuses writes that proctor needs; empty if it doesn't.</summary>
    public string Problem { get; private set; } = "";

    public Instant Due { get; private set; } = Instant.Never;

    /// <summary>The transaction with its growth taken from the reserve.</summary>
    public static InfoTransaction FromReserve(InfoTransaction transaction, IntentSnapshot intent)
    {
        if (intent.Entries.GetValueOrDefault(IntentKeys.Reserve) is not { } reserve)
            return transaction;
        var left = reserve.Value.Length - Math.Max(0, transaction.Writes.Sum(write => GrowthOf(write, intent)));
        return transaction with
        {
            Writes = [.. transaction.Writes, new(IntentKeys.Reserve, left > 0 ? new byte[left] : null)],
        };
    }

    /// <summary>Call it when the store has refused a transaction for its size.</summary>
    public void NoteRefusal(InfoTransaction transaction, string problem, Instant now)
    {
        if (now < _fullUntil)
            _blockedUntil = now + RetryDelay;
        _fullUntil = now + RetryDelay;
        _problem = problem;
        _garbage = ReferenceEquals(transaction, _garbage) ? null : _garbage;
    }

    /// <param name="pending">Groups of writes that must happen together, the most urgent first.</param>
    /// <returns>Null if there is nothing to write now.</returns>
    public InfoTransaction? Next(Situation situation, IEnumerable<InfoTransaction> pending)
    {
        var (intent, now) = (situation.Intent, situation.Now);
        var groups = pending.Select(group => WithoutStoredDocuments(group, intent));
        var isFull = now < _fullUntil;
        var isWaiting = _problem.Length > 0 && groups.Any();
        _problem = isFull || isWaiting ? _problem : "";
        Problem = isWaiting ? _problem : "";

        var garbage = FindGarbage(situation);
        Due = Instant.Min(isFull ? _fullUntil : Instant.Never, IsSearched(intent) ? Instant.Never : _searchAt);
        if (garbage is not null)
            return garbage;
        if (!isFull)
            return Merge(groups, intent, MaxWrites) ?? Merge(RefillOf(intent), intent, MaxWrites);
        // One group at a time, so that the reserve covers it.
        var essential =
            now < _blockedUntil
                ? null
                : Merge(groups.Where(group => !group.Writes.Any(IsDocument)), intent, maxWrites: 1);
        return essential is null ? null : FromReserve(essential, intent);
    }

    private static bool IsDocument(InfoWrite write) =>
        write.Key.StartsWith(IntentKeys.Documents, StringComparison.Ordinal);

    private static int GrowthOf(InfoWrite write, IntentSnapshot intent)
    {
        var keyBytes = KeyOverheadBytes + write.Key.Length;
        return ((keyBytes + write.Value?.Length) ?? 0)
            - ((keyBytes + intent.Entries.GetValueOrDefault(write.Key)?.Value.Length) ?? 0);
    }

    private static InfoTransaction WithoutStoredDocuments(InfoTransaction group, IntentSnapshot intent) =>
        group with
        {
            Writes = [.. group.Writes.Where(write => !IsDocument(write) || !intent.Entries.ContainsKey(write.Key))],
        };

    private static IEnumerable<InfoTransaction> RefillOf(IntentSnapshot intent) =>
        intent.Lists.IsEmpty || intent.Entries.GetValueOrDefault(IntentKeys.Reserve)?.Value.Length >= ReserveBytes
            ? []
            : [new([], [new(IntentKeys.Reserve, new byte[ReserveBytes])])];

    private static InfoTransaction? Merge(IEnumerable<InfoTransaction> groups, IntentSnapshot intent, int maxWrites)
    {
        // The epoch fails every write of a replaced proctor, and the lock fails a delayed one of this proctor.
        List<InfoCondition> conditions =
        [
            new(IntentKeys.Epoch, intent.RevisionOf(IntentKeys.Epoch)),
            new(IntentKeys.RolloutsLock, intent.RevisionOf(IntentKeys.RolloutsLock)),
        ];
        var writes = new OrderedDictionary<string, InfoWrite>();
        var bytes = 0;
        foreach (var group in groups.TakeWhile(_ => writes.Count < maxWrites && bytes < MaxBytes))
        {
            if (writes.Count > 0 && writes.Count + group.Writes.Count > MaxWrites)
                break;
            conditions.AddRange(group.Conditions);
            bytes += group
                .Writes.Take(MaxWrites)
                .Where(write => writes.TryAdd(write.Key, write))
                .Sum(write => write.Value?.Length ?? 0);
        }
        return writes.Count == 0 ? null : new(conditions, [.. writes.Values, new(IntentKeys.RolloutsLock, [])]);
    }

    private bool IsSearched(IntentSnapshot intent) => _searched?.Entries == intent.Entries;

    // The search reads every record, so it runs at most once a period while it finds nothing.
    private InfoTransaction? FindGarbage(Situation situation)
    {
        // What a store in doubt does not list, the operator may still apply again.
        if (situation.Restraint == Restraint.StoreInDoubt)
        {
            _searchAt = situation.Now + GarbagePeriod;
            return _garbage = null;
        }
        if (IsSearched(situation.Intent))
            return _garbage;
        if (situation.Now < _searchAt)
            return _garbage = null;
        _searched = situation.Intent;
        _garbage = Merge(Garbage.Find(situation.Catalog, situation.NowUnixMs), situation.Intent, MaxWrites);
        var period = GarbagePeriod * Math.Max(1, situation.Intent.Entries.Count / EntriesPerPeriod);
        _searchAt = _garbage is null ? situation.Now + period : situation.Now;
        return _garbage;
    }
}
