namespace Crux.Machines.Flock.Membership;

/// <content>Records of those who went: how long they are kept, and what is left of them then.</content>
internal sealed partial class ViewTable
{
    /// <summary>Tombstones kept at most; beyond it the oldest goes.</summary>
    public const int MaxTombstones = 8_192;

    private readonly Queue<(NetAddress Address, uint Incarnation, Instant At)> _burials = new();
    private ulong _graveWork;
    private Epitaphs? _epitaphs;

    public int TombstoneCount { get; private set; }

    /// <summary>Grows with every change of <see cref="Lost"/>, and at others.</summary>
    public ulong LostVersion => Version + _graveWork;

    /// <summary>Records of nodes that fell silent, unreachable or evicted: those beyond a partition first.</summary>
    public IEnumerable<MemberRecord> Lost
    {
        get
        {
            foreach (var record in Unreachable)
                yield return record;
            foreach (var (address, incarnation, _) in _burials)
            {
                if (TryGet(address, out var record) && record.Status == RecordStatus.Evicted && record.Incarnation == incarnation)
                    yield return record;
            }
        }
    }

    /// <summary>Told of an address whose eviction is forgotten.</summary>
    public Action<NetAddress>? Mourner { get; set; }

    /// <summary>Where members were evicted since then, and are not back; not those reburied. A walk over the tombstones.</summary>
    public IEnumerable<NetAddress> EvictedSince(Instant since) =>
        _burials.Where(burial => burial.At >= since && TryGet(burial.Address, out var record)
            && record.Status == RecordStatus.Evicted && record.Incarnation == burial.Incarnation && _epitaphs?.EndOf(record) is null).Select(burial => burial.Address);

    /// <summary>Whether one of those who say that they begin at these slots is a boot whose tombstone has gone.</summary>
    public bool HasEpitaphOfAny(in BlockId block, in SlotSet slots, ReadOnlySpan<ulong> salts) => _epitaphs is not null && _epitaphs.HasAny(block, slots, salts);

    /// <summary>Where a life that ended long ago is said to go on, and nobody lives at its address, its tombstone is put up again; true where it was.</summary>
    public bool TryRebury(MemberRecord said) => said.IsLive && _epitaphs?.EndOf(said) is { } end && !IsLive(said.Address) && Put(end, Now);

    private void Bury(MemberRecord record, Instant now)
    {
        _burials.Enqueue((record.Address, record.Incarnation, now));
        _graveWork++;
        while (TombstoneCount > MaxTombstones || _burials.Count > 2 * MaxTombstones)
            ForgetOldest();
    }

    private bool IsCurrent(NetAddress address, uint incarnation) =>
        TryGet(address, out var record) && !record.IsLive && record.Incarnation == incarnation;

    private void ForgetOldest()
    {
        var (address, incarnation, _) = _burials.Dequeue();
        _graveWork++;
        if (!IsCurrent(address, incarnation))
            return;
        var block = FindBlock(BlockId.Of(address))!;
        var tombstone = block[BlockId.SlotOf(address)];
        (_epitaphs ??= new()).Add(tombstone);
        if (tombstone.Status == RecordStatus.Evicted)
            Mourner?.Invoke(address);
        Part(block, BlockId.SlotOf(address));
        block.Remove(BlockId.SlotOf(address));
        TombstoneCount--;
        if (block.HeldCount > 0)
            return;
        _blocks.Remove(block);
    }
}
